// Who can use a key, an issuer, or a profile.
import { Loaded, usePermitted } from "../../parts/actions.js";
import { post } from "../../parts/api.js";
import { Button, Section, Tag } from "../../parts/controls.js";
import { html, useState } from "../../parts/html.js";
import { Table } from "../../parts/layout.js";
import { Sentences } from "../../parts/pages.js";
import { href } from "../../parts/route.js";
import { Text, capital, count, number } from "../../parts/text.js";
import { links } from "./shared.js";

const at = "sys/policies/access", firstRows = 10;

const methods = {
  approle: "AppRole", jwt: "JWT", oidc: "Single sign-on", kubernetes: "Kubernetes", cert: "Certificate",
  token: "Token role",
};
const operationNames = { hmac: "HMAC", csr: "CSR", datakey: "Data key" };

function rowsOf({ roles, clients, policies }) {
  const used = new Set(roles.flatMap((role) => role.policies ?? []));
  return [
    ...roles.map((role) => ({
      ...role, method: methods[role.type] ?? role.type,
      to: { part: "roles", name: `${role.mount}/${role.name}`.replace(/^auth\/(approle\/(?!.*\/))?/, "") },
    })),
    ...clients.map((client) => ({ ...client, method: "OAuth client", to: { application: client.name } })),
    ...policies.filter(({ name }) => name !== "root" && !used.has(name))
      .map(({ name, operations }) => ({ operations, policies: [name], method: "Token" })),
  ];
}

const Row = ({ name, to, application, blocked, method, mount, operations, policies }) => html`
  <tr>
    <th scope="row">
      ${to ? html`<a class="name" href=${href("access", to)}><${Text} value=${name} /></a>` : "No role"}
      ${blocked && html` <${Tag} tone="bad">Blocked<//>`}
      ${application && application !== name && html`<small><${Text} value=${application} /></small>`}
    </th>
    <td class="muted nowrap" title=${mount}>${method}</td>
    <td><div class="labels">${operations.map((id) => html`<${Tag}>${operationNames[id] ?? capital(id)}<//>`)}</div></td>
    <td data-label="Policy">${policies && links(policies, "policies")}</td>
  </tr>`;

function Holders({ access }) {
  const [all, setAll] = useState(false);
  const rows = rowsOf(access), { tokens, incomplete, caveats = [] } = access;
  return html`
    ${rows.length ? html`
      <${Table} class="members-list" columns=${["Role or client", "Login method", "Permissions", "Policy"]}>
        ${rows.slice(0, all ? undefined : firstRows).map((row) => html`<${Row} ...${row} />`)}
      <//>` : !incomplete && html`<p class="pad">No role or policy grants access yet.</p>`}
    ${rows.length > firstRows && html`
      <p class="foot">
        <${Button} kind="link" onClick=${() => setAll(!all)}>${all ? "Show fewer" : `Show all ${rows.length}`}<//>
      </p>`}
    <p class="foot">
      Live service tokens with access: ${number(tokens.total)}, including ${count(tokens.root, "root token")}.
    </p>
    ${incomplete && html`
      <div class="small warn">
        <b>This result is incomplete.</b><${Sentences} list=${caveats.map((text) => capital(text) + ".")} />
      </div>`}`;
}

/** `of` is the body of the request, and `check` is a path to check a single token against. */
export function WhoHasAccess({ of, check }) {
  const access = usePermitted([at, "update", "sudo"], (signal) => post(at, of, signal), [of]);
  return html`
    <${Section} title="Who has access" tools=${html`<a href=${href("access", { path: check })}>Check a token</a>`}>
      <${Loaded} from=${access}>${(data) => html`<${Holders} access=${data} />`}<//>
    <//>`;
}
