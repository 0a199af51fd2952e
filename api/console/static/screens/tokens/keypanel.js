// The right column of the page without a server: the key, and what the token is expected to say.
import { Section, Button, CopyButton, Field, Notice, Segments, Tag } from "../../parts/controls.js";
import { html } from "../../parts/html.js";
import { Text } from "../../parts/text.js";

const kinds = { secret: "Secret", key: "PEM or JWK", issuer: "Issuer" };

const Command = ({ text, children }) => html`
  <pre class="command"><${Text} value=${text} /></pre>
  <div class="row"><${CopyButton} kind="small" text=${text}>Copy as command<//>${children}</div>`;

// iss is untrusted, so it enters a command only if no character of it means anything to a shell. In cmd.exe, % does.
const issuerURL = (iss) => typeof iss === "string" && /^https?:\/\/[\w.:/~-]{1,200}$/.test(iss) ? iss.replace(/\/$/, "") : "";
const issuerName = (iss) => /\/issuers\/(\w[\w.-]*)$/.exec(issuerURL(iss))?.[1];

function IssuerKeys({ iss }) {
  const base = issuerURL(iss), signet = issuerName(iss);
  if (!base) return html`<p>The issuer's URL is unknown. Enter it as the expected issuer, or ask the server.</p>`;
  const url = base + (signet ? "/jwks.json" : "/.well-known/openid-configuration");
  const command = signet ? `curl -fsS ${url}` : `curl -fsS --proto -all,https,http --url "$(curl -fsS ${url} | jq -r .jwks_uri)"`;
  return html`
    <p>This page cannot fetch keys. Run this and paste its output below, <b>if you trust this issuer</b>: a forged token names its forger.</p>
    <${Command} text=${command}><${CopyButton} kind="small" text=${url}>Copy URL<//><//>`;
}

/** `given` holds the fields, and `onChange` gets those that change. */
export function KeyPanel({ given, kind, onKind, onChange, warning, signature, claims }) {
  const field = (name) => ({ mono: true, value: given[name], onChange: (value) => onChange({ [name]: value }) });
  return html`
    <${Section} title="Verification key" tools=${given.sample && html`<${Tag} tone="accent">a throw-away key<//>`}>
      <div class="pad stack">
        <${Segments} label="Kind of key" options=${kinds} value=${kind} onChange=${onKind} />
        ${kind === "issuer" && html`<${IssuerKeys} iss=${given.issuer || claims?.iss} />`}
        ${kind === "secret" ? html`<${Field} key="secret" label="Secret" rows="3" hint="Text, base64, base64url and hex are all tried." ...${field("secret")} />`
          : html`<${Field} key="key" label="Public key" rows="8" hint="A PEM key, a certificate, a JWK, or a JWKS." ...${field("key")} />`}
        ${warning && html`<${Notice} tone="warn"><${Text} value=${warning} /><//>`}
        ${signature && html`<p class=${signature.state === "unknown" ? "" : signature.state}><b><${Text} value=${signature.text} /></b></p>`}
        <${Field} label="Expected issuer" placeholder="Not checked if empty" ...${field("issuer")} />
        <${Field} label="Expected audience" placeholder="Not checked if empty" ...${field("audience")} />
      </div>
    <//>`;
}

export function ServerPanel({ token, onServer }) {
  const name = issuerName(token?.claims?.values.iss);
  return html`
    <${Section} title="Ask the server" tools=${html`<${Tag}>needs a login<//>`}>
      <div class="pad stack">
        <p>The server has its issuers' keys and knows what was revoked. It can also issue, decrypt and revoke tokens.</p>
        <p><${Button} onClick=${onServer}>Continue with the server<//></p>
        ${name && html`<${Command} text=${`signet jwt verify ${name} token.jwt`} />`}
      </div>
    <//>`;
}
