// The page after a grant: the server's warnings, and how the caller logs in.
import { useRights } from "../../parts/actions.js";
import { Code } from "../../parts/code.js";
import { Notice } from "../../parts/controls.js";
import { useTop } from "../../parts/frame.js";
import { html } from "../../parts/html.js";
import { href, serverAddress } from "../../parts/route.js";
import { WarningLines } from "../../parts/warnings.js";
import { Credentials } from "../access/credentials.js";
import { links } from "../access/shared.js";
import { setupOf } from "./setup.js";

function RoleCredentials({ at, form }) {
  const lacks = useRights([at + "/role-id", at + "/secret-id"]);
  return html`<${Credentials} at=${at} mount=${form.mount} name=${form.name} role=${{ bind_secret_id: true }}
    lacks=${lacks} />`;
}

export function Granted({ form, plan, role, target, warnings }) {
  const { mount, key, issuer } = target ?? {};
  const hasNewPolicy = plan.some(({ type }) => type === "policy");
  useTop();
  return html`
    <div class="stack">
      <${Notice} tone="good">
        <b>
          Access granted.
        </b> Signet created ${hasNewPolicy && html`the policy ${links([form.name], "policies")} and${" "}`}
        the role ${links([role.label], "roles")}.
      <//>
      ${warnings.length > 0 && html`<${Notice} tone="warn"><${WarningLines} texts=${warnings} /><//>`}
      <h2>Set up the login</h2>
      <p class="muted">
        The caller needs the <code>signet</code> command. If the server's certificate is from a private CA,
        ${" "}also set <code>SIGNET_CACERT</code>.
      </p>
      ${form.caller === "service" && html`<${RoleCredentials} at=${role.at} form=${form} />`}
      ${setupOf({ ...form, address: serverAddress() }).map(({ head, lines, note }) => html`
        <${Code} head=${head} text=${lines.join("\n") + "\n"}>${note}<//>`)}
      ${target && html`
        <p>
          <a class="button primary" href=${href(issuer ? "issuers" : "keys", { mount, key, issuer })}>
            View ${issuer ? "issuer" : "key"}
          </a>
        </p>`}
    </div>`;
}
