// Issuers outside Signet whose tokens it accepts: their rules, and the state of their keys.
import { Command, command, Loaded } from "../../parts/actions.js";
import { get, path, useLoad } from "../../parts/api.js";
import { Box, CopyButton, Notice } from "../../parts/controls.js";
import { html } from "../../parts/html.js";
import { href } from "../../parts/route.js";
import { capital, Text } from "../../parts/text.js";
import { duration, Time } from "../../parts/time.js";
import { Picker, useListing, useOpened } from "./listing.js";

const example = command`signet issuer foreign write corp --issuer https://idp.example --jwks-url https://idp.example/keys ${[
  "--alg", "RS256", "--audience", "my-app", "--subject", "corp:{{sub}}", "--max-ttl", "24h", "--claim", "/typ=Bearer"]}`;

export function ForeignIssuers({ filters }) {
  const listing = useListing("jwt/foreign", filters, 8), name = useOpened(listing, filters.foreign);
  return html`
    <${Picker} label="Find a foreign issuer" field="foreign" name=${name} filters=${{ ...filters, show: "foreign" }} listing=${listing}
      outlook=${({ closed, keys_error }) => closed ? ["bad", "closed by a restore"] : keys_error ? ["bad", "its keys cannot be fetched"] : ["muted", "its tokens are accepted"]} />
    ${name ? html`<${Foreign} key=${name} name=${name} />` : listing.empty && html`
      <${Box} title="No foreign issuer yet">
        <div class="pad stack">
          <p>A foreign issuer is an identity provider whose access tokens Signet verifies and revokes, so that one gateway takes both its tokens and your own.</p>
          <${Command} text=${example} />
        </div>
      <//>`}`;
}

function Foreign({ name }) {
  const read = useLoad((signal) => get(path`jwt/foreign/${name}`, {}, signal), [name]);
  if (read.error?.status === 404) return html`<${Notice} tone="warn">There is no foreign issuer <b><${Text} value=${name} /></b>.<//>`;
  return html`<${Loaded} from=${read}>${(issuer) => html`<${Details} ...${issuer} />`}<//>`;
}

const Values = ({ of }) => [of].flat().map((value) => html`<p><code><${Text} value=${value} /></code></p>`);

const Details = ({ name, issuer, jwks_url, jwks_ca_pem, algs, audience, audience_claim, subject, max_ttl, leeway, claims, update_time, keys_error, closed }) => html`
  <section class="box">
    <div class="pad stack">
      <h2 class="lead">${closed ? `Signet accepts no token of ${name}: a restore brought its settings back.`
        : keys_error ? `This node cannot fetch the keys of ${name}.` : `Signet accepts the access tokens that ${name} issues.`}</h2>
      ${closed ? html`<p>They may have been changed or deleted after the backup. Check them, and write them again with <code>signet issuer foreign write</code>.</p>`
        : keys_error ? html`
        <${Notice} tone="bad"><${Text} value="${capital(keys_error)}." fold=${1000} /><//>
        <p>Keys that the node fetched earlier go on working for a time, but a token of a new key is refused. Check the key set's URL, and the way to it from this node.</p>` : html`
        <p>Gateways ask at <code>jwt/authorize/${name}</code>, and services at <code>jwt/verify/${name}</code>. A revocation here does not reach the issuer.</p>`}
      <div class="row">
        <a class="button" href=${href("tokens", { issuer: name })}>Verify or revoke a token</a>
        <a href=${href("audit", { key: name })}>Who used it?</a>
      </div>
    </div>
  </section>
  <div class="columns">
    <${Box} title="What a token must have">
      <dl class="facts pad">
        <dt>Issuer (iss)</dt><dd><${Values} of=${issuer} /></dd>
        <dt>Audience (<${Text} value=${audience_claim || "aud"} />)</dt><dd><${Values} of=${audience} /></dd>
        <dt>Algorithm</dt><dd>${algs.join(", ")}</dd>
        <dt>Lifetime</dt><dd>At most ${duration(max_ttl)}${leeway >= 0 && `, with a leeway of ${duration(leeway)}`}</dd>
        <dt>Other claims</dt>
        <dd>${Object.keys(claims ?? {}).length ? Object.entries(claims).map(([pointer, values]) => html`
          <p><code><${Text} value=${pointer} /></code> is ${values.map((value, i) => html`${i > 0 && " or "}<code><${Text} value=${value} /></code>`)}</p>`)
          : "No rule, so only the audience tells its access tokens from its ID tokens"}</dd>
      </dl>
    <//>
    <${Box} title="Settings">
      <dl class="facts pad">
        <dt>Subject here</dt><dd><${Values} of=${subject} /></dd>
        <dt>Key set</dt><dd><${Values} of=${jwks_url} /><${CopyButton} kind="small" text=${jwks_url}>Copy URL<//></dd>
        <dt>Trusted CAs</dt><dd>${jwks_ca_pem ? html`<p>Its own</p><${CopyButton} kind="small" text=${jwks_ca_pem}>Copy certificates<//>` : "The system's"}</dd>
        <dt>Keys</dt><dd>${closed ? "Not fetched" : keys_error ? html`<span class="bad">This node's latest fetch failed</span>` : "This node reports no failed fetch"}</dd>
        <dt>Changed</dt><dd><${Time} value=${update_time} /></dd>
      </dl>
    <//>
  </div>`;
