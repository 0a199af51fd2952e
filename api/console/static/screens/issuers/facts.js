// An issuer's settings, profiles and OAuth clients.
import { Loaded } from "../../parts/actions.js";
import { list, path, useLoad } from "../../parts/api.js";
import { Box, CopyButton } from "../../parts/controls.js";
import { Edit, readExact } from "../../parts/form.js";
import { html, useState } from "../../parts/html.js";
import * as kinds from "../../parts/kinds.js";
import { href } from "../../parts/route.js";
import { InWords } from "../../parts/settings.js";
import { Text } from "../../parts/text.js";
import { duration } from "../../parts/time.js";
import { Grants } from "./grants.js";
import { isSymmetric, leadTime } from "./rotation.js";

/** Renders two columns. The first starts with `children`. */
export function Facts({ issuer, lacks, onChange, children }) {
  const { name, outbound, rotation: { period } } = issuer;
  return html`
    <div class="column">
      ${children}
      <${Members} issuer=${issuer} kind=${kinds.profile} title="Profiles" about=${!outbound && aboutProfile} empty="None yet. The issuer needs one to issue tokens."
        link=${(profile) => html`<a href=${href("tokens", { issuer: name, profile })}>Issue a token</a>`} />
      ${!outbound && html`
        <${Members} issuer=${issuer} kind=${kinds.client} title="OAuth clients" about=${aboutClient} empty="None yet. A client gets its tokens at the token endpoint."
          link=${(application) => html`<a href=${href("access", { application })}>Application</a>`} />`}
    </div>
    <div class="column">
      <${Box} title="Settings" tools=${html`
        <${Edit} look="small" label="Change the settings" kind=${kinds.issuer} name=${name} lacks=${lacks(kinds.issuer.at("", name), "update")} onDone=${onChange}>Change…<//>`}>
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
function Members({ issuer: { name: issuer, outbound }, kind, title, empty, about, link }) {
  const at = path`jwt/issuers/${issuer}/${kind.block}s`, most = 30;
  const names = useLoad((signal) => list(at, {}, signal), [at], { once: true });
  const [open, setOpen] = useState();
  const read = useLoad(open && ((signal) => readExact(kind.at(issuer, open), signal)), [open], { once: true });
  const form = { look: "small", kind, parent: issuer, context: { outbound }, onDone: (name) => (setOpen(name), names.reload(), read.reload()) };
  return html`
    <${Box} title=${title} tools=${html`<${Edit} ...${form}>New ${kind.block}…<//>`}>
      <${Loaded} from=${names}>${({ keys }) => html`
        <div class="pad stack">
          ${keys.filter((name, i) => i < most || name === open).map((name) => html`
            <div class="row" key=${name}>
              <button type="button" class="link" aria-expanded=${name === open} onClick=${() => setOpen(name === open ? "" : name)}><${Text} value=${name} /></button>
              <span class="spacer" />${link(name)}
              <${Edit} ...${form} name=${name} label="Change the ${kind.block} ${name}">Change…<//>
            </div>
            ${name === open && html`<${Loaded} from=${read}>${(data) => html`${about && html`<p>${about(data)}</p>`}<${InWords} kind=${kind} settings=${kind.settings(data)} />`}<//>`}`)}
          ${keys.length > most && html`<p>And ${keys.length - most} more: <code>signet ${kind.block} list ${issuer}</code></p>`}
          ${!keys.length && html`<p>${empty}</p>`}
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
