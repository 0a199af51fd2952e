// The roles of all auth methods.
import { Needs, Problem, command, lacking, useRights } from "../../parts/actions.js";
import { get, list, path, useLoad } from "../../parts/api.js";
import { Edit } from "../../parts/form.js";
import { html } from "../../parts/html.js";
import * as kinds from "../../parts/kinds.js";
import { go } from "../../parts/route.js";
import { count } from "../../parts/text.js";
import { Credentials } from "./credentials.js";
import { Settings } from "./settings.js";
import { Part, code, link, readRole } from "./shared.js";

export const openRole = (name) => go("access", { part: "roles", name });

// The type of an auth method → what its roles are called, and their path below the mount.
const roleKinds = new Map(Object.entries({
  approle: ["AppRole", "role"], jwt: ["JWT", "role"], oidc: ["OIDC", "role"], kubernetes: ["Kubernetes", "role"],
  cert: ["certificate", "certs"], token: ["token role", "roles"],
}));

async function allRoles(signal) {
  const errors = [];
  const attempt = async (lacks, load) =>
    lacks ? void errors.push({ lacks }) : load().catch((error) => void errors.push(error));
  const methods = await attempt(await lacking("sys/auth", "read"), () => get("sys/auth", {}, signal))
    ?? { "approle/": { type: "approle" }, "token/": { type: "token" } };
  const mounts = [...roleKinds].flatMap(([type, kind]) =>
    Object.keys(methods).filter((mount) => methods[mount].type === type).map((mount) => [mount, ...kind]));
  const rows = await Promise.all(mounts.map(async ([mount, kind, roles]) => {
    const at = path`auth/${mount.split("/").slice(0, -1)}/${roles}`;
    const { keys = [] } = await attempt(await lacking(at + "/", "list"), () => list(at, {}, signal)) ?? {};
    return keys.map((name) =>
      ({ id: mount === "approle/" && kind === "AppRole" ? name : mount + name, words: kind,
        cells: [kind, code(`auth/${mount}`)] }));
  }));
  return { rows: rows.flat(), errors };
}

function AppRole({ label, onChange, ...rest }) {
  const at = kinds.role.at("", label), lacks = useRights([at, at + "/role-id", at + "/secret-id"]);
  return html`
    <${Credentials} at=${at} lacks=${lacks} ...${rest}>
      <${Edit} kind=${kinds.role} name=${label} lacks=${lacks(at, "update")} onDone=${onChange}>Edit<//>
    <//>`;
}

export function Roles({ params }) {
  const from = useLoad(allRoles, [], { once: true }), { rows, errors } = from.data ?? {};
  const detail = (label) => {
    const [, mount = "approle", name] = /^(?:(.*)\/)?(.*)$/s.exec(label);
    if (mount === "token") {
      return html`<${Settings} load=${(signal) => get(path`auth/token/roles/${name}`, {}, signal)}
        read=${() => command`signet token role read ${name}`} />`;
    }
    const read = (role, method = role.role_type ??
      (role.certificate ? "cert" : role.bound_service_account_names && "kubernetes")) =>
      method ? command`signet auth ${method} role read ${name} --mount ${mount}`
        : command`signet approle read ${name} --mount ${mount}`;
    return html`<${Settings} load=${(signal) => readRole(label, signal)} read=${read}>
      ${(role, reload) => "bind_secret_id" in role && html`
        <${AppRole} label=${label} mount=${mount} name=${name} role=${role} onChange=${reload} />`}
    <//>`;
  };
  const withHistory = (label) => html`
    ${detail(label)}
    <p class="pad">
      ${link("History", { history: "role", name: label.includes("/") ? label : `approle/${label}` }, "audit")}
    </p>`;
  return html`
    <${Part} title="Roles" from=${from} params=${params} columns=${["Role", "Kind", "Mount"]} detail=${withHistory}
      add=${html`<${Edit} look="small" kind=${kinds.role}
        onDone=${(name) => (from.reload(), openRole(name))}>Create AppRole<//>`}
      lead=${errors?.length ? "This list is incomplete. Open a role as NAME, MOUNT/NAME or token/NAME." : !rows?.length
        ? "No roles yet. To let a person or a service log in, choose Grant access." : `${count(rows.length, "role")}.`}>
      ${errors?.map((error) => error.lacks ? html`<${Needs} lacks=${error.lacks} />` : html`<${Problem} error=${error} />`)}
    <//>`;
}
