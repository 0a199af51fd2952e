// Revokes a token, its login, or all tokens of its subject or client, and links to its audit records.
import { Action, ActionDialog, command } from "../../parts/actions.js";
import { path, request } from "../../parts/api.js";
import { Section, Notice, Segments } from "../../parts/controls.js";
import { html, useState } from "../../parts/html.js";
import { href } from "../../parts/route.js";
import { Text } from "../../parts/text.js";
import { loginEnds } from "../issuers/grants.js";
import { flags } from "./names.js";
import { sentence } from "./verdict.js";

const textOf = (claim) => typeof claim === "string" && claim;

// jwt/revoke does not take an encrypted token, so that one is named by the jti inside it. Nobody asks about an ID token,
// so revoking it would do nothing; its client is its aud.
function targetsOf({ issuer, token, claims, kind, foreign }) {
  const [jti, sub, sid, client] = [claims?.jti, claims?.sub, claims?.sid, kind === "id" ? claims.aud : claims?.client_id].map(textOf);
  const subject = foreign ? foreign.subject.replace("{{sub}}", () => sub) : sub; // its name here
  const line = (values) => command`signet jwt revoke ${issuer} ${flags(values)}`;
  const all = (whose, name) => html`
    every token that ${foreign ? "was" : "it has"} issued so far ${whose} <b><${Text} value=${name} /></b>${!foreign && ", refresh tokens included"}`;
  const exp = Math.ceil(claims?.exp) || undefined;
  const one = token ? { body: { token }, line: command`signet jwt revoke ${issuer} token.jwt` } : jti && { body: { jti, exp }, line: line({ jti, expires: exp }) };
  return Object.fromEntries([
    ["This token", kind !== "id" && one && { ...one, what: "this token" }],
    ["This login", !foreign && sub && sid && client && { body: { sub, sid, client_id: client }, line: line({ sub, sid, "client-id": client }), login: true }],
    ["By subject", sub && { body: { sub: subject }, line: line({ sub: subject }), what: all("for the subject", subject) }],
    ["By client", !foreign && client && { body: { client_id: client }, line: line({ "client-id": client }), what: all("to the client", client) }],
  ].filter(([, target]) => target));
}

/** `token` is absent for an encrypted token. `verified` says that the node has verified the signature over `claims`. */
export function Revoke({ verified, lacks, onRevoked, ...about }) {
  const { issuer, claims, foreign } = about, who = foreign ? "Signet" : "the issuer";
  const [dialog, setDialog] = useState();
  const [result, setResult] = useState();
  const targets = targetsOf(about), choices = Object.keys(targets);
  const begin = () => choices.length && setDialog({ targets, choice: choices[0] });
  const target = dialog?.targets[dialog.choice];
  const done = (response) => (setResult({ ...response, target }), setDialog(), onRevoked());
  return html`
    <${Section} title="Trace or revoke">
      <div class="pad stack">
        <div class="row">
          ${textOf(claims?.jti) && html`<a class="button" href=${href("audit", { jti: claims.jti })}>What did it do?</a>`}
          <${Action} kind="danger" aria-disabled=${!choices.length} lacks=${lacks} onClick=${begin}>Revoke…<//>
        </div>
        ${!choices.length && !result && html`<p class="small muted">The server shows an encrypted token's jti, subject and client only while the token is active.</p>`}
        ${result && html`
          <${Notice} tone=${result.warnings?.length ? "warn" : "good"}>
            ${result.target.login ? !result.data.expired && "The login has ended." : result.data.expired ? "This token has expired, so no revocation was stored."
              : html`On every node, ${who} now rejects ${result.target.what}.`}
            ${result.warnings?.map((warning) => html`<p><${Text} value=${sentence(warning)} /></p>`)}
          <//>`}
      </div>
    <//>
    ${dialog && html`
      <${ActionDialog} title="Revoke" confirm="Revoke" danger command=${target.line} onDone=${done} onClose=${() => setDialog()}
        act=${() => request("POST", path`jwt/revoke/${issuer}`, { body: target.body, ownWarnings: true })}>
        <${Segments} label="What to revoke" options=${Object.fromEntries(choices.map((c) => [c, c]))} value=${dialog.choice}
          onChange=${(choice) => setDialog({ ...dialog, choice })} />
        <p>${target.login ? html`The login with the sid <b><${Text} value=${target.body.sid} /></b> at <b><${Text} value=${target.body.client_id} /></b> ${loginEnds}`
          : html`${foreign ? "For the foreign issuer" : "The issuer"} <b><${Text} value=${issuer} /></b>${foreign && ", Signet"} will reject ${target.what}.`} This cannot be undone.</p>
        ${!verified && !target.body.token && html`
          <${Notice} tone="warn">The server has not verified this token's signature, so anybody may have written that name into it.<//>`}
        <p class="small muted">${foreign ? "The issuer keeps issuing tokens. " : ""}Verifiers that use only the JWKS do not learn of it, and accept a token until it expires.</p>
      <//>`}`;
}
