// Issuers outside Signet whose tokens it accepts: their rules, and the state of their keys.
import { Command, Loaded, command, usePermitted } from "../../parts/actions.js";
import { get, path } from "../../parts/api.js";
import { CopyButton, Notice, Section } from "../../parts/controls.js";
import { Heading, useTop } from "../../parts/frame.js";
import { html } from "../../parts/html.js";
import { Nothing } from "../../parts/layout.js";
import { href } from "../../parts/route.js";
import { Text, capital, visible } from "../../parts/text.js";
import { Time, duration } from "../../parts/time.js";

const example = command`signet issuer foreign write corp --issuer https://idp.example --jwks-url https://idp.example/keys ${[
  "--alg", "RS256", "--audience", "my-app", "--subject", "corp:{{sub}}", "--max-ttl", "24h", "--claim", "/typ=Bearer"]}`;

export const NoForeignIssuer = () => html`
  <${Nothing} title="No foreign issuer yet">
    Add an external identity provider, and Signet can verify and revoke its access tokens along with your own.
  <//>
  <${Command} text=${example} />`;

export function Foreign({ name }) {
  const at = path`jwt/foreign/${name}`, read = usePermitted([at, "read"], (signal) => get(at, {}, signal), [], {});
  useTop();
  return html`
    <${Heading} title=${visible(name)} crumb=${["Foreign issuers", href("issuers", { show: "foreign" })]}>
      <a class="button" href=${href("audit", { history: "foreign-issuer", name })}>History</a>
      <a class="button" href=${href("audit", { key: name })}>View in audit log</a>
      <a class="button primary" href=${href("tokens", { issuer: name })}>Verify or revoke a token</a>
    <//>
    ${read.error?.status === 404
      ? html`<${Notice} tone="warn">There is no foreign issuer <b><${Text} value=${name} /></b>.<//>`
      : html`<${Loaded} from=${read}>${(issuer) => html`<${Details} ...${issuer} />`}<//>`}`;
}

const Values = ({ of }) => [of].flat().map((value) => html`<p><code><${Text} value=${value} /></code></p>`);

const Details = ({ name, issuer, jwks_url, jwks_ca_pem, algs, audience, audience_claim, subject, max_ttl, leeway,
  claims, update_time, keys_error, closed }) => html`
  <section>
    <div class="stack">
      <h2 class="lead">${closed ? `Signet accepts no token of ${name}: a restore brought its settings back.`
        : keys_error ? `This node cannot fetch the keys of ${name}.`
        : `Signet accepts the access tokens that ${name} issues.`}</h2>
      ${closed ? html`
        <p>
          They may have been changed or deleted after the backup. Check them, and write them again with <code>signet issuer foreign write</code>.
        </p>`
        : keys_error ? html`
        <${Notice} tone="bad"><${Text} value="${capital(keys_error)}." fold=${1000} /><//>
        <p>
          Keys that the node fetched earlier keep working for a while, but it rejects tokens that are signed with a new key.
          ${" "}Check the JWKS URL, and that this node can reach it.
        </p>` : html`
        <p>
          Gateways ask at <code>jwt/authorize/${name}</code>, and services at <code>jwt/verify/${name}</code>. A revocation here does not reach the issuer.
        </p>`}
    </div>
  </section>
  <div class="halves">
    <${Section} title="Token requirements">
      <dl class="facts pad">
        <dt>Issuer (iss)</dt><dd><${Values} of=${issuer} /></dd>
        <dt>Audience (<${Text} value=${audience_claim || "aud"} />)</dt><dd><${Values} of=${audience} /></dd>
        <dt>Algorithm</dt><dd>${algs.join(", ")}</dd>
        <dt>Lifetime</dt><dd>At most ${duration(max_ttl)}${leeway >= 0 && `, with a leeway of ${duration(leeway)}`}</dd>
        <dt>Other claims</dt>
        <dd>${Object.keys(claims ?? {}).length ? Object.entries(claims).map(([pointer, values]) => html`
          <p>
            <code>
              <${Text} value=${pointer} />
            </code> is ${values.map((value, i) => html`${i > 0 && " or "}<code><${Text} value=${value} /></code>`)}
          </p>`)
          : "No rule, so only the audience tells its access tokens from its ID tokens"}</dd>
      </dl>
    <//>
    <${Section} title="Settings">
      <dl class="facts pad">
        <dt>Subject here</dt><dd><${Values} of=${subject} /></dd>
        <dt>JWKS</dt><dd><${Values} of=${jwks_url} /><${CopyButton} kind="small" text=${jwks_url}>Copy URL<//></dd>
        <dt>Trusted CAs</dt><dd>${jwks_ca_pem ? html`
          <p>Its own</p><${CopyButton} kind="small" text=${jwks_ca_pem}>Copy certificates<//>` : "The system's"}</dd>
        <dt>
          Keys
        </dt><dd>${closed ? "Not fetched" : keys_error ? html`
          <span class="bad">This node's latest fetch failed</span>` : "This node reports no failed fetch"}</dd>
        <dt>Changed</dt><dd><${Time} value=${update_time} /></dd>
      </dl>
    <//>
  </div>`;
