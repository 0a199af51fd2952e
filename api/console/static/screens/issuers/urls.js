// The addresses that verifiers and OAuth clients need.
import { CopyButton, Section } from "../../parts/controls.js";
import { html } from "../../parts/html.js";
import { serverAddress } from "../../parts/route.js";
import { Text } from "../../parts/text.js";
import { isSymmetric } from "./rotation.js";

export function URLs({ issuer }) {
  const base = issuer.issuer.replace(/\/$/, ""), secret = isSymmetric(issuer) && !issuer.jwks_uri;
  const discovery = !secret && issuer.documents?.openid_configuration;
  const urls = Object.entries({
    "Issuer (iss)": issuer.issuer,
    JWKS: !secret && (issuer.jwks_uri ?? serverAddress() + issuer.documents.jwks),
    "OpenID discovery": discovery && base + "/.well-known/openid-configuration",
    "Token endpoint": base + "/token",
  });
  return html`
    <${Section} title="URLs">
      <dl class="box urls">
        ${urls.map(([label, url]) => url && html`
          <div>
            <dt>${label}</dt><dd class="mono"><${Text} value=${url} /></dd>
            <dd><${CopyButton} kind="small quiet" aria-label="Copy ${label}" text=${url} /></dd>
          </div>`)}
      </dl>
      ${secret && html`<p class="foot">This issuer has no JWKS, because the secret is never published.</p>`}
    <//>`;
}
