// Revokes a token, or all tokens of its subject or client, and links to its audit records.
import { Action, ActionDialog, command } from "../../parts/actions.js";
import { path, request } from "../../parts/api.js";
import { Box, Notice, Segments } from "../../parts/controls.js";
import { html, useState } from "../../parts/html.js";
import { href } from "../../parts/route.js";
import { Text } from "../../parts/text.js";
import { flags } from "./names.js";
import { sentence } from "./verdict.js";

const textOf = (claim) => typeof claim === "string" && claim;

// jwt/revoke does not take an encrypted token, so that one is named by the jti inside it.
function targetsOf(issuer, token, claims) {
  const [jti, sub, client] = [claims?.jti, claims?.sub, claims?.client_id].map(textOf);
  const line = (values) => command`signet jwt revoke ${issuer} ${flags(values)}`;
  const all = (whose, name) => html`every token that it has issued so far ${whose} <b><${Text} value=${name} /></b>, refresh tokens included`;
  const exp = Math.ceil(claims?.exp) || undefined;
  const one = token ? { body: { token }, line: command`signet jwt revoke ${issuer} token.jwt` } : jti && { body: { jti, exp }, line: line({ jti, expires: exp }) };
  return Object.fromEntries([
    ["This token", one && { ...one, what: "this token" }],
    ["By subject", sub && { body: { sub }, line: line({ sub }), what: all("for the subject", sub) }],
    ["By client", client && { body: { client_id: client }, line: line({ "client-id": client }), what: all("to the client", client) }],
  ].filter(([, target]) => target));
}

/** `token` is absent for an encrypted token. `verified` says that the node has verified the signature over `claims`. */
export function Revoke({ issuer, token, claims, verified, lacks, onRevoked }) {
  const [dialog, setDialog] = useState();
  const [result, setResult] = useState();
  const targets = targetsOf(issuer, token, claims), choices = Object.keys(targets);
  const begin = () => choices.length && setDialog({ targets, choice: choices[0] });
  const target = dialog?.targets[dialog.choice];
  const done = (response) => (setResult({ ...response, what: target.what }), setDialog(), onRevoked());
  return html`
    <${Box} title="Trace or revoke it">
      <div class="pad stack">
        <div class="row">
          ${textOf(claims?.jti) && html`<a class="button" href=${href("audit", { jti: claims.jti })}>What did it do?</a>`}
          <${Action} kind="danger" aria-disabled=${!choices.length} lacks=${lacks} onClick=${begin}>Revoke…<//>
        </div>
        ${!choices.length && !result && html`<p class="small muted">The server shows an encrypted token's jti, subject and client only while the token is active.</p>`}
        ${result && html`
          <${Notice} tone=${result.warnings?.length ? "warn" : "good"}>
            ${result.data.expired ? "This token has expired, so no revocation was stored." : html`On every node, the issuer now refuses ${result.what}.`}
            ${result.warnings?.map((warning) => html`<p><${Text} value=${sentence(warning)} /></p>`)}
          <//>`}
      </div>
    <//>
    ${dialog && html`
      <${ActionDialog} title="Revoke" confirm="Revoke" danger command=${target.line} onDone=${done} onClose=${() => setDialog()}
        act=${() => request("POST", path`jwt/revoke/${issuer}`, { body: target.body })}>
        <${Segments} label="What to revoke" options=${Object.fromEntries(choices.map((c) => [c, c]))} value=${dialog.choice}
          onChange=${(choice) => setDialog({ ...dialog, choice })} />
        <p>The issuer <b><${Text} value=${issuer} /></b> will refuse ${target.what}. This cannot be undone.</p>
        ${!verified && !target.body.token && html`
          <${Notice} tone="warn">The server has not verified this token's signature, so anybody may have written that name into it.<//>`}
        <p class="small muted">Verifiers that use only the published keys do not learn of it, and accept a token until it expires.</p>
      <//>`}`;
}
