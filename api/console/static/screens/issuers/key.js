// The page of a transit key.
import { Action, ActionDialog, command, Loaded, useRights } from "../../parts/actions.js";
import { get, post, request, useLoad } from "../../parts/api.js";
import { Box, Checkbox, Field, Notice } from "../../parts/controls.js";
import { Edit } from "../../parts/form.js";
import { Heading } from "../../parts/frame.js";
import { html, useEffect, useState } from "../../parts/html.js";
import { useCommands } from "../../parts/keyboard.js";
import * as kinds from "../../parts/kinds.js";
import { go, href } from "../../parts/route.js";
import { Copyable } from "../../parts/settings.js";
import { listOf, Text, visible } from "../../parts/text.js";
import { duration, Time } from "../../parts/time.js";
import { mayRotate, Tags, Usage, versionsOf } from "./keys.js";
import { mountFlag, Restored } from "./listing.js";
import { operationPath, operationsOf, Use } from "./use.js";
import { StateDialog, useChange, Versions } from "./versions.js";

export function Key({ mount, name, filters }) {
  const at = kinds.key.at(mount, name), read = useLoad((signal) => get(at, { limit: 50 }, signal), [at]);
  useEffect(() => void (document.querySelector("main").focus({ preventScroll: true }), scrollTo(0, 0)), []); // the link to the key may have been far below
  return html`
    <${Heading} title="Key ${visible(name)}">
      <span class="muted">in <code><${Text} value="${mount}/" /></code></span><span class="spacer" />
      <a href=${href("issuers", { ...filters, mount, key: "" })}>All keys</a>
    <//>
    ${read.error?.status === 404 || read.data && !read.data.version_info
      ? html`<${Notice} tone="warn">There is no key <b><${Text} value="${mount}/${name}" /></b>. It may have been deleted.<//>`
      : html`<${Loaded} from=${read}>${(key) => key.issuer
        ? html`<p class="lead">This key belongs to the issuer <a href=${href("issuers", { issuer: key.issuer })}>${key.issuer}</a>, which rotates it.</p>`
        : html`<${Details} info=${key} mount=${mount} at=${at} reload=${read.reload} />`}<//>`}`;
}

function Details({ info: key, mount, at, reload }) {
  const { name, auto_rotate_period: period, rotation_lead_time: lead } = key;
  const lacks = useRights([at + "/rotate", at + "/state", at + "/config", at, ...Object.keys(operationsOf(key)).map((verb) => operationPath(mount, verb, name))]);
  const change = useChange(reload);
  const { open, setOpen } = change;
  const versions = versionsOf(key), latest = versions.at(-1), current = versions.find((v) => v.version === key.default_version);
  const pending = latest.state === "pending", rotates = mayRotate(key) && !pending;
  const rotate = { label: "Rotate…", key: "r", lacks: lacks(at + "/rotate", "update"), run: () => setOpen({ rotate: true }) };
  useCommands([rotates && !rotate.lacks && rotate]);
  const [make, check] = key.supports_signing ? ["sign", "verify"] : key.supports_encryption ? ["encrypt", "decrypt"] : ["make HMACs", "verify"];
  const ifRotated = `The new version will ${make} ${lead ? `after a lead time of ${duration(lead)}` : "at once"}.`
    + ` Active and retired older versions still ${check}.`;
  const stopped = current && (current.limit || current.state !== "active" && current.state);

  return html`
    <section class="box pad stack">
      <p class="lead">This key ${key.type === "hmac" ? "makes HMACs" : listOf([key.supports_signing && "signs", key.supports_encryption && "encrypts"].filter(Boolean))}.</p>
      <dl class="facts">
        <dt>Type</dt><dd><code>${kinds.keyTypeOf(key)}</code>${key.derived && ", derived"}${key.convergent_encryption && ", convergent"}</dd>
        ${key.description && html`<dt>Description</dt><dd><${Text} value=${key.description} lines /></dd>`}
        <dt>Owner</dt><dd>${key.owner ? html`<${Text} value=${key.owner} />` : html`<span class="muted">Nobody is named</span>`}</dd>
        ${key.tags && html`<dt>Tags</dt><dd class="labels"><${Tags} of=${key} /></dd>`}
      </dl>
      <p><b>${pending ? `The key is rotating: version ${latest.version} is pending, and will ${make} when its lead time is over.`
        : !rotates ? `The key was imported and does not rotate here: import its next version.`
        : period ? html`The key gets version ${latest.version + 1} automatically, due at <${Time} value=${+new Date(latest.created) + period * 1000} />.`
        : "No rotation is scheduled."}</b>${" "}
        ${rotates && `${period ? "" : "If you rotate: "}${ifRotated}`}
        ${rotates && current?.encryption_limit && " The key also rotates automatically at half of its encryption limit."}</p>
      ${stopped && html`<${Notice} tone="warn">The key cannot ${make} now: its current version, ${current.version}, is ${stopped}.<//>`}
      ${versions.some((v) => v.state === "suspended") && html`<${Restored} key=${current?.state} mount=${mount} name=${name} />`}
      <div class="row">
        <${Action} kind="primary" shortcut="r" lacks=${rotate.lacks} aria-disabled=${!rotates} onClick=${() => rotates && rotate.run()}>${rotate.label}<//>
        <${Edit} kind=${kinds.key} parent=${mount} name=${name} lacks=${lacks(at + "/config", "update")} onDone=${reload}>Change…<//>
        <${Action} kind="danger" lacks=${lacks(at, "delete")} onClick=${() => setOpen({ delete: true })}>Delete…<//>
        <a href=${href("audit", { key: name, mount })}>Who used it?</a>
      </div>
      ${change.notice}
    </section>
    <div class="key-halves">
      ${key.supports_signing && html`<${PublicHalf} info=${key} versions=${versions} />`}
      <${Use} info=${key} mount=${mount} lacks=${lacks} />
    </div>
    <${Versions} versions=${versions} total=${key.latest_version - Math.max(key.min_available_version, 1) + 1}
      lacks=${lacks(at + "/state", "update")} onMove=${(move) => setOpen({ move })}
      columns=${{ Created: (v) => html`<${Time} value=${v.created} />`, ...(key.supports_encryption && { Encryptions: Usage }) }} />
    ${open?.rotate && html`
      <${ActionDialog} title="Rotate ${name}" confirm="Rotate" command=${command`signet key rotate ${name} ${mountFlag(mount)}`}
        ...${change.dialog(at + "/rotate", {}, "The key has a new version.")}><p>${ifRotated}</p><//>`}
    ${open?.delete && html`<${Delete} info=${key} mount=${mount} at=${at} onClose=${() => setOpen()} />`}
    ${open?.move && html`
      <${StateDialog} change=${change} at=${at + "/state"} version=${open.move} back=${["active", "retired"]}
        commandFor=${(state, reason) => command`signet key state ${name} ${open.move.version} ${state} ${reason} ${mountFlag(mount)}`}>
        Signet refuses to ${check} anything that this version made.
        ${open.move.version === key.default_version && html` <b>The key cannot ${make} until ${pending ? `version ${latest.version} becomes active` : "you rotate it"}.</b>`}
      <//>`}`;
}

// The API has an Ed25519 key as its 32 bytes. These 12 bytes before them make it what other programs read (RFC 8410).
const asPEM = ({ name, public_key }) => name === "ed25519" ? `-----BEGIN PUBLIC KEY-----\nMCowBQYDK2VwAyEA${public_key}\n-----END PUBLIC KEY-----\n` : public_key;

function PublicHalf({ info: key, versions }) {
  const [chosen, choose] = useState();
  const version = versions.find((v) => v.version === +(chosen ?? key.default_version)) ?? versions.at(-1), half = key.keys[version.version];
  return html`
    <${Box} title="Public half">
      <div class="pad stack">
        ${versions.length > 1 && html`
          <${Field} label="Version" options=${versions.toReversed().map((v) => [v.version, `${v.version}, ${v.state}`])} value=${version.version} onChange=${choose} />`}
        <${Copyable} title=${key.type === "ml-dsa" ? "Public key, in base64" : "Public key"} text=${half.public_key && asPEM(half)}
          none=${key.derived ? "Each context has its own." : undefined} />
        <${Copyable} title="Key id (kid)" text=${half.kid} />
        <${Copyable} title="Certificate" text=${half.certificate_chain} none="This version has none." />
      </div>
    <//>`;
}

function Delete({ info: key, mount, at, onClose }) {
  const [lift, setLift] = useState(false);
  const [typed, setTyped] = useState("");
  const act = async () => {
    if (lift) await post(at + "/config", { deletion_allowed: true });
    return request("DELETE", at);
  };
  return html`
    <${ActionDialog} title="Delete ${key.name}" confirm="Delete" danger ready=${typed === key.name && (lift || key.deletion_allowed)}
      command=${command`signet key delete ${key.name} ${mountFlag(mount)}`} act=${act} onDone=${() => go("issuers", { mount })} onClose=${onClose}>
      <p>The key stops working at once. It can be undeleted during the mount's grace period, by default 7 days.
        ${" "}Then it is destroyed${key.supports_encryption && html`, and <b>what it encrypted is lost</b>`}.</p>
      ${key.owner && html`<p>Its owner is <b><${Text} value=${key.owner} /></b>.</p>`}
      ${!key.deletion_allowed && html`<${Checkbox} label="Lift its protection against deletion" value=${lift} onChange=${setLift} />`}
      <${Field} label="Type ${key.name} to confirm" mono required value=${typed} onChange=${setTyped} />
    <//>`;
}
