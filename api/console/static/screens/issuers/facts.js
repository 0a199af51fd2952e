// An issuer's settings, profiles and OAuth clients.
import { Loaded } from "../../parts/actions.js";
import { get, list, path, useLoad } from "../../parts/api.js";
import { Box, CopyButton } from "../../parts/controls.js";
import { html, useState } from "../../parts/html.js";
import { href } from "../../parts/route.js";
import { Text } from "../../parts/text.js";
import { duration } from "../../parts/time.js";
import { Grants } from "./grants.js";
import { isSymmetric, leadTime } from "./rotation.js";

/** Renders two columns. The first starts with `children`. */
export function Facts({ issuer, lacks, children }) {
  const { name, outbound, rotation: { period } } = issuer;
  return html`
    <div class="column">
      ${children}
      <${Members} issuer=${name} kind="profile" title="Profiles" about=${!outbound && aboutProfile} example=${outbound ? "PROFILE --audience AUDIENCE" : "access --audience api://orders"}
        link=${(profile) => html`<a href=${href("tokens", { issuer: name, profile })}>Issue a token</a>`} />
      ${!outbound && html`
        <${Members} issuer=${name} kind="client" title="OAuth clients" about=${aboutClient} example="APPLICATION --grant-type client_credentials --profile PROFILE"
          link=${(application) => html`<a href=${href("access", { application })}>Application</a>`} />`}
    </div>
    <div class="column">
      <${Box} title="Settings">
        <dl class="facts pad">
          <dt>Issuer (iss)</dt><dd>${issuer.issuer ? html`<code><${Text} value=${issuer.issuer} /></code>` : "None"}</dd>
          <dt>Algorithm</dt><dd>${issuer.alg}, ${issuer.key_type}</dd>
          ${!outbound && html`<dt>Key set</dt><dd><${KeySet} issuer=${issuer} /></dd>`}
          <dt>Rotation</dt>
          <dd>${outbound ? "Manual: a new version waits until you activate it"
            : `${period ? `Every ${duration(period)}` : "Manual"}, with a lead time of ${leadTime(issuer)}`}</dd>
        </dl>
      <//>
      ${!outbound && html`<${Grants} issuer=${name} lacks=${lacks} />`}
    </div>`;
}

function KeySet({ issuer }) {
  if (isSymmetric(issuer) && !issuer.jwks_uri) return "None: the secret is never published";
  const url = issuer.jwks_uri ?? new URL(".." + issuer.documents.jwks, location.href).href;
  return html`<p><code><${Text} value=${url} /></code></p><${CopyButton} kind="small" text=${url}>Copy URL<//>`;
}

// Lists profiles or clients. Each is read only when it is opened.
function Members({ issuer, kind, title, example, about, link }) {
  const at = path`jwt/issuers/${issuer}/${kind}s`, most = 30;
  const names = useLoad((signal) => list(at, {}, signal), [at], { once: true });
  const [open, setOpen] = useState();
  const read = useLoad(open && ((signal) => get(at + path`/${open}`, {}, signal)), [open], { once: true });
  return html`
    <${Box} title=${title}>
      <${Loaded} from=${names}>${({ keys }) => html`
        <div class="pad stack">
          ${keys.slice(0, most).map((name) => html`
            <p class="row">
              <button type="button" class="link" aria-expanded=${name === open} onClick=${() => setOpen(name === open ? "" : name)}><${Text} value=${name} /></button>
              <span class="spacer" />${link(name)}
            </p>
            ${name === open && html`<${Loaded} from=${read}>${(data) => html`${about && html`<p>${about(data)}</p>`}<${Settings} of=${data.profile ?? data} />`}<//>`}`)}
          ${keys.length > most && html`<p>And ${keys.length - most} more: <code>signet ${kind} list ${issuer}</code></p>`}
          ${!keys.length && html`<p>None yet. Add one with <code>signet ${kind} write ${issuer} ${example}</code></p>`}
        </div>`}<//>
    <//>`;
}

const aboutProfile = ({ profile, id_tokens, no_id_tokens }) => html`
  ${profile.format === "opaque" && html`Its tokens are <b>opaque</b>: only Signet can read their claims. `}
  ${id_tokens ? html`It <b>makes ID tokens</b> for logins with the scope openid.`
    : no_id_tokens ? html`<span class="warn">It has the scope openid, but <b>makes no ID tokens</b>: <${Text} value=${no_id_tokens} />.</span>`
    : "It makes no ID tokens."}`;

const aboutClient = (client) => client.dpop_bound_access_tokens ? html`Its tokens are <b>bound to its key</b> (DPoP), so a stolen one is useless.`
  : html`Its tokens are <b>not bound</b> to a key: whoever has one can use it.`;

// JSON.parse has rounded very large numbers by now, so they are not shown as if they were exact.
const exact = (_, value) => typeof value === "number" && Math.abs(value) > Number.MAX_SAFE_INTEGER ? `about ${value}` : value;
const show = (name, value) => /ttl$|nbf$|^backdate$/.test(name) ? duration(value)
  : Array.isArray(value) && value.length ? value.join(", ") : typeof value === "object" ? JSON.stringify(value, exact, 1) : value;

// Each of a profile's claim rules gets a row.
const rowsOf = (settings) => Object.entries(settings).flatMap(([name, value]) =>
  name === "claims" ? Object.entries(value).filter(([, rule]) => rule).map(([rule, is]) => [`claims ${rule}`, is]) : [[name, value]]);

const Settings = ({ of }) => html`
  <dl class="facts">${rowsOf(of).map(([name, value]) => html`
    <dt>${name.replaceAll("_", " ")}</dt><dd><code><${Text} value=${show(name, value)} lines /></code></dd>`)}</dl>`;
