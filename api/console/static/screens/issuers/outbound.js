// What only an outbound issuer has: a partner keeps its key on record, so a person chooses the version that signs.
import { ActionDialog, command, Loaded } from "../../parts/actions.js";
import { get, path, useLoad } from "../../parts/api.js";
import { Section, CopyButton, Field, Notice, Tag } from "../../parts/controls.js";
import { html, useState } from "../../parts/html.js";
import { Text } from "../../parts/text.js";
import { now, relative, Time } from "../../parts/time.js";
import { pendingOf, signerOf } from "./rotation.js";

const month = 30 * 86400e3;

/** Returns "bad" once a version's certificate has expired, "warn" in its last 30 days, and otherwise nothing. */
export function certificateTone(version) {
  const left = new Date(version?.certificate_expiry) - now();
  return left <= 0 ? "bad" : left < month ? "warn" : undefined;
}

const Expiry = ({ version: { certificate_expiry: time } }) => html`
  ${new Date(time) > now() ? "expires" : "expired"} ${relative(time)}, at <${Time} value=${time} />`;

export const canActivate = (issuer, v) =>
  issuer.outbound && v.version !== issuer.active_version && ["pending", "active"].includes(v.state);

export function Outlook({ issuer }) {
  const { name, active_version: active } = issuer, pending = pendingOf(issuer), signer = active > 0 && signerOf(issuer);
  return html`
    <h2 class="lead">${pending ? `Version ${pending.version} of ${name} waits until you activate it.`
      : active ? `${name} signs for a partner, with version ${active}.` : `${name} has no version that signs.`}</h2>
    <p><${Tag} tone="accent">Outbound<//> ${pending
      ? `Register its key with the partner first.${active ? ` Version ${active} signs meanwhile.` : ""}`
      : "The partner has its key on record. Signet publishes nothing for it, verifies none of its tokens, and never rotates it by the clock."}</p>
    ${certificateTone(signer) && html`
      <${Notice} tone=${certificateTone(signer)}>
        The certificate of version ${active} <${Expiry} version=${signer} />. Register a new one with the partner.
      <//>`}`;
}

export function Activate({ issuer, version, at, change }) {
  const { name, active_version: active } = issuer, n = version.version;
  return html`
    <${ActionDialog} title="Sign with version ${n} of ${name}" confirm="Activate version ${n}"
      command=${command`signet issuer activate ${name} --version ${n}`}
      ...${change.dialog(at, { version: n },
        `Version ${n} signs now.${active ? ` To go back, activate version ${active}.` : ""}`)}>
      <p>Version ${n} signs immediately, with ${version.alg} and the key ID <code><${Text} value=${version.kid} /></code>.
        ${" "}<b>The partner rejects its tokens unless it ${version.activation_time ? "still "
          : ""}has that key on record.</b></p>
      ${active > 0 && html`<p>Version ${active} stays, so you can go back to it.</p>`}
      ${certificateTone(version) && html`<${Notice} tone="warn">Its certificate <${Expiry} version=${version} />.<//>`}
    <//>`;
}

const Copied = ({ what, text, lines, children }) => html`
  <code class="spacer"><${Text} value=${text} lines=${lines} fold=${500} /></code>
  <${CopyButton} kind="small" text=${text}>Copy ${what}<//>${children}`;

/** The public side of one version: at first the one that waits, or else the one that signs. */
export function ForPartner({ issuer }) {
  const usual = pendingOf(issuer)?.version || issuer.active_version || issuer.latest_version;
  const [choice, choose] = useState({});
  const choices = issuer.versions.filter((v) => v.state !== "destroyed").reverse();
  const version = choice.usual === usual && choices.some((v) => v.version === choice.version) ? choice.version : usual;
  const read = useLoad((signal) => get(path`jwt/issuers/${issuer.name}/versions/${version}`, {}, signal),
    [version, issuer.revision], { once: true });
  return html`
    <${Section} title="For the partner">
      ${choices.length > 1 && html`
        <div class="pad measure">
          <${Field} label="Version"
            options=${choices.map((v) =>
              [v.version, `${v.version}, ${v.version === issuer.active_version ? "which signs" : v.state === "pending" ? "which waits" : v.state}`])} value=${version}
            onChange=${(to) => choose({ usual, version: +to })} />
        </div>`}
      <${Loaded} from=${read}>${(key) => html`
        <dl class="facts pad for-partner">
          <dt>Key ID (kid)</dt><dd><${Copied} what="kid" text=${key.kid} /></dd>
          <dt>Issuer (iss)</dt><dd>${key.issuer || issuer.issuer ? html`
            <${Copied} what="iss" text=${key.issuer || issuer.issuer} />` : "None: its tokens have no iss"}</dd>
          <dt>Public key</dt>
          <dd>${key.public_key ? html`
            <${Copied} what="PEM" text=${key.public_key} lines>
              <${CopyButton} kind="small" text=${JSON.stringify(key.jwk)}>Copy JWK<//>
            <//>`
            : "None: it signs with a shared secret"}</dd>
          <dt>Certificate</dt>
          <dd>${key.certificate ? html`
            <p class="spacer ${certificateTone(key) ?? ""}">It <${Expiry} version=${key} />.</p>
            <${CopyButton} kind="small" text=${key.certificate}>Copy certificate<//>` : "None"}</dd>
        </dl>
        <p class="pad small muted">
          Set the kid, iss or certificate with <code>signet issuer set-version ${issuer.name} --version ${version}</code>
        </p>`}<//>
    <//>`;
}
