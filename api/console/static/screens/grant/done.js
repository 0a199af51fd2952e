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

function setupOf({ caller, platform, mount, name, audience }) {
  const quoted = JSON.stringify, settings = { SIGNET_ADDR: serverAddress(), SIGNET_AUTH_MOUNT: mount, SIGNET_ROLE: name };
  const variables = Object.entries(settings).map(([variable, value]) => `  ${variable}: ${quoted(value)}`);
  if (caller === "pod") {
    const all = { ...settings, SIGNET_AUTH_METHOD: "kubernetes", SIGNET_JWT_FILE: "/var/run/secrets/signet/token" };
    return [
      "# In the container:", "env:",
      ...Object.entries(all).map(([variable, value]) => `  - {name: ${variable}, value: ${quoted(value)}}`),
      "volumeMounts:", "  - {name: signet, mountPath: /var/run/secrets/signet}",
      "# In the Pod's spec:", "volumes:", "  - name: signet", "    projected:", "      sources:",
      `        - serviceAccountToken: {path: token, audience: ${quoted(audience)}}`,
    ];
  }
  if (platform === "gitlab") {
    return ["id_tokens:", "  SIGNET_JWT:", `    aud: ${quoted(audience)}`, "variables:", ...variables];
  }
  return [
    "permissions:", "  contents: read", "  id-token: write", "env:", ...variables, "steps:", "  - run: |",
    "      export SIGNET_JWT_FILE=$RUNNER_TEMP/id-token",
    '      curl -fsS -o "$SIGNET_JWT_FILE" \\',
    '        -H "Authorization: Bearer $ACTIONS_ID_TOKEN_REQUEST_TOKEN" \\',
    `        "$ACTIONS_ID_TOKEN_REQUEST_URL&audience=${encodeURIComponent(audience)}"`,
    "      # Run signet here, in the same step.",
  ];
}

function RoleCredentials({ at, form }) {
  const lacks = useRights([at + "/role-id", at + "/secret-id"]);
  return html`<${Credentials} at=${at} mount=${form.mount} name=${form.name} role=${{ bind_secret_id: true }}
    lacks=${lacks} />`;
}

export function Granted({ form, role, target, warnings }) {
  const { mount, key, issuer } = target;
  useTop();
  return html`
    <div class="stack">
      <${Notice} tone="good">
        <b>
          Access granted.
        </b> Signet created the policy ${links([form.name], "policies")} and the role ${links([role.label], "roles")}.
      <//>
      ${warnings.length > 0 && html`<${Notice} tone="warn"><${WarningLines} texts=${warnings} /><//>`}
      <h2>Set up the login</h2>
      ${form.caller === "service" ? html`<${RoleCredentials} at=${role.at} form=${form} />` : html`
        <${Code} head="Add to your ${form.caller === "pod" ? "Pod" : "job"}" text=${setupOf(form).join("\n") + "\n"}>
          The signet command finds these variables and logs in by itself.
        <//>`}
      <p>
        <a class="button primary" href=${href(issuer ? "issuers" : "keys", { mount, key, issuer })}>
          View ${issuer ? "issuer" : "key"}
        </a>
      </p>
    </div>`;
}
