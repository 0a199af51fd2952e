// The side column of a key's page.
import { Loaded } from "../../parts/actions.js";
import { Button, CopyButton, Notice, Section, download } from "../../parts/controls.js";
import { lastMonth, rankedBy } from "../../parts/counts.js";
import { storedIn } from "../../parts/device.js";
import { html, useState } from "../../parts/html.js";
import { lastCounted, lastUsed } from "../../parts/inventory.js";
import { Choice } from "../../parts/layout.js";
import { href, serverAddress } from "../../parts/route.js";
import { Text, number } from "../../parts/text.js";
import { Incomplete, UsageChart, withOutcome } from "../../parts/usage.js";
import { Facts } from "../access/shared.js";
import { isPublished, rotationOf, tagsOf, typeName } from "./describe.js";

// The API has an Ed25519 key as its 32 bytes. These 12 bytes before them make it what other programs read (RFC 8410).
const asPEM = ({ name, public_key }) => name !== "ed25519" ? public_key
  : `-----BEGIN PUBLIC KEY-----\nMCowBQYDK2VwAyEA${public_key}\n-----END PUBLIC KEY-----\n`;

export function PublicKey({ info: key, versions }) {
  const [chosen, choose] = useState();
  const shown = versions.find((v) => v.version === +(chosen ?? key.default_version)) ?? versions.at(-1);
  const { version } = shown, reason = shown.compromised ? "compromised"
    : version < key.min_decryption_version ? "below the minimum decryption version" : shown.state;
  const entry = key.keys[version], text = entry.public_key && asPEM(entry), pem = key.type !== "ml-dsa";
  const options = versions.toReversed().map((v) => [v.version, `Version ${v.version}, ${v.state}`]);
  const save = () => download(`${key.name}-v${version}.${pem ? "pem" : "txt"}`, [text]);
  return html`
    <${Section} title="Public key" about=${versions.length === 1 && `Version ${version}`} tools=${versions.length > 1 &&
      html`<${Choice} label="Version" kind="small" options=${options} value=${version} onChange=${choose} />`}>
      ${!text ? html`
        <p class="muted">${key.derived ? "Each context has its own public key." : "This version has none."}</p>` : html`
        ${!isPublished(key, shown) && html`
          <${Notice} tone="warn">Version ${version} is ${reason}, so don't trust its signatures.<//>`}
        <pre class="pem">${text}</pre>
        <div class="row">
          <${CopyButton} kind="small" text=${text}>Copy ${pem ? "PEM" : "base64"}<//>
          <${Button} kind="small" onClick=${save}>Download<//>
          ${entry.kid && html`<${CopyButton} kind="small" text=${entry.kid}>Copy key ID<//>`}
          ${entry.jwt_kid && html`<${CopyButton} kind="small" text=${entry.jwt_kid}>Copy JWT key ID<//>`}
          ${entry.certificate_chain && html`
            <${CopyButton} kind="small" text=${entry.certificate_chain}>Copy certificate<//>`}
        </div>`}
    <//>`;
}

/** `at` is the key's path in the API. */
export function PublicJWKS({ at }) {
  const url = `${serverAddress()}/v1/${at}/jwks.json`;
  return html`
    <${Section} title="Public JWKS" about="Needs no token">
      <p class="pem url mono">${url}</p>
      <div class="row"><${CopyButton} kind="small" text=${url}>Copy JWKS URL<//></div>
    <//>`;
}

function TopCallers({ groups }) {
  const callers = rankedBy(withOutcome(groups, "ok"), ([who]) => who).slice(0, 5);
  return callers.length > 0 && html`
    <h3 class="sub">Top callers</h3>
    <dl class="callers">
      ${callers.map(([who, n]) => html`<dt><${Text} value=${who || "No caller"} fold=${80} /></dt><dd>${number(n)}</dd>`)}
    </dl>`;
}

export const KeyUsage = ({ counts, mount, name }) => html`
  <${Section} title="Usage" about=${lastMonth.words}
    tools=${html`<a href=${href("audit", { key: name, mount, time: lastMonth.time })}>View in audit log</a>`}>
    <${Incomplete} of=${[counts]} />
    <${Loaded} from=${counts}>
      ${(data) => html`<${UsageChart} counts=${data} low /><${TopCallers} groups=${data.groups} />`}
    <//>
  <//>`;

export function KeyDetails({ info: key, mount, usage, counts, onEdit }) {
  const used = usage ? lastUsed(usage) : lastCounted(counts, withOutcome(counts?.groups ?? [], "ok"));
  const type = [typeName(key), key.derived && "derived", key.convergent_encryption && "convergent"];
  return html`
    <${Section} title="Details" tools=${onEdit && html`<${Button} kind="link" onClick=${onEdit}>Edit<//>`}>
      <${Facts} rows=${[
        ["Type", type.filter(Boolean).join(", ")], ["Mount", mount], ["Last used", used],
        ["Owner", key.owner || "None"], ["Tags", tagsOf(key).join(", ")], ["Rotation", rotationOf(key)],
        ["JWT key ID", key.keys[key.default_version]?.jwt_kid],
        ["Stored in", key.device && storedIn(key.keys[key.default_version])],
      ]} />
    <//>`;
}
