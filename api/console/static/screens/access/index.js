// The screen's four parts, with the lists of applications, tokens, policies, roles and limits, and the open one of each.
import { Action, ActionDialog, Command, Loaded, Problem, command, useRights } from "../../parts/actions.js";
import { get, list, path, post, useLoad } from "../../parts/api.js";
import { Field, Notice, Segments, Tag } from "../../parts/controls.js";
import { Edit } from "../../parts/form.js";
import { Heading } from "../../parts/frame.js";
import { html, useState } from "../../parts/html.js";
import * as kinds from "../../parts/kinds.js";
import { go } from "../../parts/route.js";
import { labelOf } from "../../parts/settings.js";
import { Text, count } from "../../parts/text.js";
import { Time, duration, relative } from "../../parts/time.js";
import { Credentials } from "./credentials.js";
import { Policy } from "./policy.js";
import { Facts, Listing, Opened, askAudit, code, link, links, readRole } from "./shared.js";
import { Why } from "./why.js";

const parts = { "": "Overview", policies: "Policies", roles: "Roles", limits: "Limits" };
const views = new Map([["policies", Policies], ["roles", Roles], ["limits", Limits]]);

function Overview(props) {
  const [changes, setChanges] = useState(0);
  const { application, accessor } = props.params, Top = application ? Application : accessor ? Token : Why;
  return html`
    <${Top} key=${application ?? accessor} ...${props} onChange=${() => setChanges(changes + 1)} />
    <div class="access-pair"><${Applications} ...${props} changes=${changes} /><${Tokens} ...${props} changes=${changes} /></div>`;
}

export default function Access({ params, session }) {
  const [drafts] = useState(new Map()); // by policy name; they outlive a change of the question
  const part = views.has(params.get("part")) ? params.get("part") : "";
  return html`
    <${Heading} title="Access"><${Segments} label="Part" options=${parts} value=${part} onChange=${(id) => go("access", { part: id })} /><//>
    <${views.get(part) ?? Overview} params=${Object.fromEntries(params)} session=${session} drafts=${drafts} />`;
}

const limit = 500;
const openRole = (name) => go("access", { part: "roles", name });
const note = (value) => html`<div class="small muted access-note"><${Text} value=${value} fold=${60} /></div>`;
const time = (value) => value && html`<${Time} value=${value} />`;
const pairs = (map) => Object.entries(map ?? {}).map(([name, value]) => ["Metadata", `${name} = ${value}`]);

/** Loads a page as [name, details] pairs. A name has no details if the caller may not read them. */
function usePage(at, after, changes) {
  return useLoad(async (signal) => {
    const { keys, key_info = {}, next } = await list(at, { detail: true, limit, after }, signal);
    return { entries: keys.map((key) => [key, Object.hasOwn(key_info, key) ? key_info[key] : undefined]), next, partial: !!(next || after) };
  }, [after, changes]);
}

const Pages = ({ page, params, cursor }) => page?.partial && html`
  <p class="row">The counts and the filter cover this page only.
    ${params[cursor] && link("First page", { ...params, [cursor]: "" })}${page.next && link("Next page", { ...params, [cursor]: page.next })}</p>`;

function Applications({ params, changes }) {
  const { data, error, reload } = usePage("identity/applications", params.applications_after, changes);
  const rows = data?.entries.map(([id, a]) => ({
    id, blocked: a?.state === "blocked", note: a && note(a.owner), words: a && [a.owner, a.state, a.policies],
    cells: !a ? ["not readable", "", ""] : [
      html`<${Tag} tone=${{ active: "good", blocked: "bad" }[a.state]}>${a.state}<//>`, links(a.policies, "policies"), links(a.roles, "roles")],
  })).sort((a, b) => b.blocked - a.blocked);
  const blocked = rows?.filter((row) => row.blocked).length;
  return html`
    <${Listing} title="Applications" from=${{ data: rows && { rows }, error }} params=${params} open="application" label="Filter, or open by name"
      lead=${rows?.length ? `${count(rows.length, "application")}${blocked ? `, ${blocked} blocked` : ""}.` : "No applications yet. An application names a service, which logs in by a role."}
      columns=${["Application", "State", "Own policies", "Roles"]}
      add=${html`<${Edit} look="small" kind=${kinds.application} onDone=${(application) => (reload(), go("access", { application }))}>New application…<//>`}>
      <${Pages} page=${data} params=${params} cursor="applications_after" />
    <//>`;
}

function Application({ params, onChange }) {
  const { application: name } = params, at = `identity/applications/${name}`;
  const loaded = useLoad((signal) => get(path`identity/applications/${name}`, {}, signal), [name]);
  const lacks = useRights([at, `${at}/block`, `${at}/unblock`]);
  const [verb, setVerb] = useState();
  const [done, setDone] = useState();
  const [reason, setReason] = useState("");
  const blocked = loaded.data?.state === "blocked", blocks = verb === "block";
  // A caller may be allowed to block an application that it cannot read.
  const offered = loaded.data ? [blocked ? "Unblock" : "Block"] : loaded.error?.status === 403 ? ["Block", "Unblock"] : [];
  return html`
    <${Opened} title="Application ${name}" back=${{ ...params, application: "" }}>
      <${Loaded} from=${loaded}>${(a) => html`
        <div class="pad stack">
          <p class="lead">${blocked ? "Blocked: its tokens and logins are refused." : a.activation_time ? "Active." : "Registered. It has never logged in."}</p>
          <${Facts} rows=${[
            ["Blocked since", time(a.block_time)], ["Reason", a.block_reason], ["Owner", a.owner], ["Description", a.description],
            ["Own policies", links(a.policies, "policies")], ["Roles", links(a.roles, "roles")], ["First login", time(a.activation_time)], ...pairs(a.metadata),
          ]} />
        </div>`}
      <//>
      <div class="pad row">
        ${loaded.data && html`
          <${Edit} kind=${kinds.application} name=${name} lacks=${lacks(at, "update")} onDone=${() => (loaded.reload(), onChange())}>Change…<//>
          <${Edit} kind=${kinds.role} initial=${{ name: loaded.data.roles?.length ? "" : name, application: name }} onDone=${openRole}>New AppRole…<//>`}
        ${offered.map((label) => html`
          <${Action} lacks=${lacks(`${at}/${label.toLowerCase()}`, "update")} onClick=${() => setVerb(label.toLowerCase())}>${label}…<//>`)}
        ${link("What it did", { application: name }, "audit")}${link("Check a path for it", { who: "application", name })}
        <span role="status">${done && `It was ${done}ed.`}</span>
      </div>
      ${verb && html`
        <${ActionDialog} title=${blocks ? "Block the application?" : "Unblock the application?"} confirm=${blocks ? "Block" : "Unblock"} danger=${blocks}
          ready=${!blocks || !!reason.trim()} command=${command`signet application ${verb} ${name} ${blocks ? ["--reason", reason] : []}`}
          act=${() => post(path`identity/applications/${name}/${verb}`, blocks ? { reason } : {})}
          onDone=${() => (setDone(verb), setVerb(), loaded.reload(), onChange())} onClose=${() => setVerb()}>
          ${blocks ? html`
            <p>Every node refuses the tokens and logins of ${code(name)} from the next request on, until you unblock it.</p>
            <${Field} label="Reason" hint="Its callers see this text." value=${reason} onChange=${setReason} />`
            : html`<p>The secret ids and unexpired tokens of ${code(name)} work again. If one has leaked, destroy or revoke it first.</p>`}
        <//>`}
    <//>`;
}

const lookUp = (accessor, signal) => post("auth/token/lookup-accessor", { accessor }, signal);
const isSession = (token) => token?.path === "sys/console/session";
const isRoot = (token) => !!token?.policies?.includes("root");

/** Root tokens of all pages. Only a lookup tells which of them are console sessions. */
async function rootTokens(signal) {
  const { root_tokens } = await askAudit("inventory", {}, signal);
  return Promise.all((root_tokens ?? []).map(async ({ accessor, display_name, expires }, i) =>
    [accessor, i < 10 && await lookUp(accessor, signal).catch(() => {}) || { display_name, policies: ["root"], expire_time: expires }]));
}

function Tokens({ params, session, changes }) {
  const { data, error } = usePage("auth/token/accessors", params.tokens_after, changes);
  const needed = data ? data.partial || data.entries.every(([, token]) => !token) : error?.status === 403;
  const roots = useLoad(needed && rootTokens, [changes], { once: true });
  const entries = new Map([...roots.data ?? [], ...data?.entries.filter(([id, token]) => token || !roots.data?.some(([root]) => root === id)) ?? []]);
  const rows = [...entries].map(([id, t]) => ({
    id, name: t?.display_name, root: isRoot(t), rank: isRoot(t) ? +isSession(t) : id === session.accessor ? 2 : 3,
    words: t && [t.display_name, t.application, t.policies, isSession(t) && "console session"].filter(Boolean),
    note: html` ${isRoot(t) && html`<${Tag} tone="warn">root token<//> `}${isSession(t) && html`<${Tag}>console session<//> `}
      ${id === session.accessor && html`<${Tag} tone="accent">you<//>`}${t && note(id)}`,
    cells: t ? [links(t.policies, "policies"), t.expire_time ? relative(t.expire_time) : "never"] : ["not readable, or expired", ""],
  })).sort((a, b) => a.rank - b.rank);
  const root = rows.filter((row) => row.root).length;
  const lead = count(rows.length, "service token") + (roots.error ? ". Root tokens may be missing: finding them all needs read and sudo on sys/audit/inventory."
    : needed && !roots.data ? "." : `, ${root || "none"} with the root policy.`);
  return html`
    <${Listing} title="Service tokens" from=${{ data: (data || roots.data) && { rows }, error }} params=${params} open="accessor" label="Filter, or open by accessor"
      lead=${lead} columns=${["Token", "Policies", "Expires"]} create="signet token create --policy POLICY --ttl 12h">
      <${Pages} page=${data} params=${params} cursor="tokens_after" />
      <p class="small muted">Callers send these to Signet's API. The JWTs that Signet issues are under ${link("Tokens", {}, "tokens")}.</p>
    <//>`;
}

function Token({ params, session, onChange }) {
  const { accessor } = params;
  const [state, setState] = useState();
  const loaded = useLoad(state !== "revoked" && ((signal) => lookUp(accessor, signal)), [accessor]);
  const lacks = useRights(["auth/token/revoke-accessor"])("auth/token/revoke-accessor", "update");
  const gone = state === "revoked" || loaded.error?.code === "token_not_found", token = loaded.data;
  return html`
    <${Opened} title="Service token ${accessor}" back=${{ ...params, accessor: "" }}>
      ${gone ? html`
        <p class="pad lead" role="status">${state === "revoked" ? "Revoked, with its children." : "No valid service token has this accessor."}</p>` : html`
        <${Loaded} from=${loaded}>${(t) => html`
          <div class="pad stack">
            <p class="lead">This ${isSession(t) ? "console session" : "token"} ${t.expire_time ? `expires ${relative(t.expire_time)}` : "never expires"}.</p>
            <${Facts} rows=${[
              ["Name", t.display_name], ["Policies", links(t.policies, "policies")],
              ["Application", t.application && link(t.application, { application: t.application })],
              ["Created", time(t.issue_time)], ["Created by", code(t.path)], ["Expires", time(t.expire_time)], ["Uses left", t.num_uses > 0 && String(t.num_uses)],
              ["Bound to", t.bound_cidrs?.join(", ")], ...pairs(t.meta),
            ]} />
          </div>`}
        <//>`}
      <div class="pad row">
        ${!gone && html`<${Action} kind="danger" lacks=${lacks} onClick=${() => setState("asking")}>Revoke…<//>`}
        ${link("What it did", { accessor }, "audit")}${!gone && link("Check a path for it", { who: "accessor", name: accessor })}
      </div>
      ${state === "asking" && html`
        <${ActionDialog} title="Revoke the token?" confirm="Revoke" danger command=${command`signet token revoke --accessor ${accessor}`}
          act=${() => post("auth/token/revoke-accessor", { accessor })} onDone=${() => (setState("revoked"), onChange())} onClose=${() => setState()}>
          <p>${code(token?.display_name ?? accessor)}, its children and its console sessions stop working on every node. This cannot be undone.</p>
          ${accessor === session.accessor && html`<${Notice} tone="warn">This is your session: you will be logged out.<//>`}
          ${isRoot(token) && !isSession(token) && html`<${Notice} tone="warn">If this is the last root token, making a new one takes the unseal shares.<//>`}
        <//>`}
    <//>`;
}

const Part = ({ params, detail, ...rest }) => html`
  <div class="access-pair">
    <${Listing} params=${params} open="name" label="Filter, or open by name" ...${rest} />
    ${params.name && html`<${Opened} key=${params.name} title=${params.name} back=${{ ...params, name: "" }}>${detail(params.name)}<//>`}
  </div>`;

function Policies({ params, drafts }) {
  const from = useLoad(async (signal) => ({ rows: (await list("sys/policies/acl", {}, signal)).keys.map((id) => ({ id })) }), []);
  const detail = (typed, name = typed.toLowerCase()) => html`
    <div class="pad stack">
      <${Policy} name=${name} drafts=${drafts} onSaved=${from.reload} />
      <p>${link("Check a path with it", { who: "policies", name })}</p>
    </div>`;
  return html`
    <${Part} title="Policies" from=${from} params=${params} columns=${["Policy"]} detail=${detail} lead="Nothing is allowed unless a rule allows it."
      add=${html`<${Edit} look="small" kind=${kinds.policy} onDone=${(name) => (from.reload(), go("access", { part: "policies", name }))}>New policy…<//>`} />`;
}

// Where a setting's name would not do as its label.
const labels = new Map([...kinds.role.fields.map(({ name, label }) => [name, label]), ...Object.entries({
  role_type: "Kind of login", user_claim: "Claim that names the user", groups_claim: "Claim with the groups", bound_audiences: "Admits the audiences",
  bound_subject: "Admits the subject", bound_claims: "Admits the claims", bound_claims_type: "Claims are matched as", claim_mappings: "Claims kept as metadata",
  allowed_redirect_uris: "Redirect URIs", oidc_scopes: "Scopes", max_age: "Longest time since signing in", user_claim_json_pointer: "That claim is a JSON pointer",
  bound_service_account_names: "Admits the service accounts", bound_service_account_namespaces: "Admits the namespaces", alias_name_source: "Callers are named by",
  allowed_dns_sans: "Allowed DNS names", allowed_uri_sans: "Allowed URIs", allowed_email_sans: "Allowed email addresses",
  allowed_policies_glob: "Allowed policies, by pattern", disallowed_policies_glob: "Disallowed policies, by pattern", orphan: "Tokens have no parent",
})]);

// Settings that are unset, and Vault's old synonyms, are left out.
function shown(name, value) {
  if (/^(policies|period|(explicit_max_|max_)?ttl|num_uses|bound_cidrs|name|type|inheritable|local_secret_ids|ocsp_.*|verbose_oidc_logging)$/.test(name) || value?.length === 0) return;
  if (name === "closed") return "A restore brought this role back. It admits nobody until it is written again.";
  if (name === "certificate") return html`<code><${Text} value=${value} lines fold=${92} /></code>`;
  if (name === "application") return link(value, { application: value });
  if (/policies$/.test(name)) return value && links(value, "policies");
  if (/ttl|period|interval|leeway|max_age/.test(name) && typeof value === "number") return value > 0 ? duration(value) : value < 0 && "none";
  if (value && typeof value === "object" && !Array.isArray(value)) {
    return Object.keys(value).length > 0 && Object.entries(value).map(([claim, wanted]) => html`
      <div><${Text} value=${name === "claim_mappings" ? `${claim} → ${wanted}` : `${claim} = ${[wanted].flat().map((v) => JSON.stringify(v)).join(" or ")}`} /></div>`);
  }
  if (name === "token_type" && value === "default" || name === "token_no_default_policy" && !value) return;
  return typeof value === "boolean" ? (value ? "Yes" : "No") : value && [value].flat().join(", ");
}

const admits = ([name]) => /^(bound_|allowed_(?!redirect)|required_|audience$|certificate$|closed$)/.test(name);

/** `load` reads an object, and `read` gives the command for it. The rules that say whom a role admits come first. children(data, reload) may add actions. */
function Settings({ load, read, children }) {
  const from = useLoad(load, []);
  return html`
    <${Loaded} from=${from}>${(data) => html`
      <div class="pad stack access-settings">
        <${Facts} rows=${Object.entries(data).sort((a, b) => admits(b) - admits(a)).map(([name, value]) => [labels.get(name) ?? labelOf(name), shown(name, value) || ""])} />
        ${children?.(data, from.reload)}
        <${Command} text=${read(data)} />
      </div>`}
    <//>`;
}

// The type of an auth method → what its roles are called, and their path below the mount.
const roleKinds = new Map(Object.entries({
  approle: ["AppRole", "role"], jwt: ["JWT", "role"], oidc: ["OIDC", "role"], kubernetes: ["Kubernetes", "role"], cert: ["certificate", "certs"], token: ["token role", "roles"],
}));

async function allRoles(signal) {
  const errors = [], keep = (fallback) => (error) => (errors.push(error), fallback);
  const methods = await get("sys/auth", {}, signal).catch(keep({ "approle/": { type: "approle" }, "token/": { type: "token" } }));
  const mounts = [...roleKinds].flatMap(([type, kind]) => Object.keys(methods).filter((mount) => methods[mount].type === type).map((mount) => [mount, ...kind]));
  const rows = await Promise.all(mounts.map(async ([mount, kind, roles]) => {
    const { keys } = await list(path`auth/${mount.split("/").slice(0, -1)}/${roles}`, {}, signal).catch(keep({ keys: [] }));
    return keys.map((name) => ({ id: mount === "approle/" && kind === "AppRole" ? name : mount + name, words: kind, cells: [kind, code(`auth/${mount}`)] }));
  }));
  return { rows: rows.flat(), errors };
}

function AppRole({ label, onChange, ...rest }) {
  const at = kinds.role.at("", label), lacks = useRights([at, at + "/role-id", at + "/secret-id"]);
  return html`
    <${Credentials} at=${at} lacks=${lacks} ...${rest}>
      <${Edit} kind=${kinds.role} name=${label} lacks=${lacks(at, "update")} onDone=${onChange}>Change…<//>
    <//>`;
}

function Roles({ params }) {
  const from = useLoad(allRoles, [], { once: true }), { rows, errors } = from.data ?? {};
  const detail = (label) => {
    const [, mount = "approle", name] = /^(?:(.*)\/)?(.*)$/s.exec(label);
    if (mount === "token") return html`<${Settings} load=${(signal) => get(path`auth/token/roles/${name}`, {}, signal)} read=${() => command`signet token role read ${name}`} />`;
    const read = (role, method = role.role_type ?? (role.certificate ? "cert" : role.bound_service_account_names && "kubernetes")) =>
      method ? command`signet auth ${method} role read ${name} --mount ${mount}` : command`signet approle read ${name} --mount ${mount}`;
    return html`<${Settings} load=${(signal) => readRole(label, signal)} read=${read}>
      ${(role, reload) => "bind_secret_id" in role && html`<${AppRole} label=${label} mount=${mount} name=${name} role=${role} onChange=${reload} />`}
    <//>`;
  };
  return html`
    <${Part} title="Roles" from=${from} params=${params} columns=${["Role", "Kind", "Mount"]} detail=${detail}
      add=${html`<${Edit} look="small" kind=${kinds.role} onDone=${(name) => (from.reload(), openRole(name))}>New AppRole…<//>`}
      lead=${errors?.length ? "This list is incomplete. Open a role as NAME, MOUNT/NAME or token/NAME." : rows && `${count(rows.length, "role")}.`}>
      ${errors?.map((error) => html`<${Problem} error=${error} />`)}
    <//>`;
}

async function allLimits(signal) {
  const { keys } = await list("sys/quotas/rate-limit", {}, signal);
  return { rows: await Promise.all(keys.map(async (id, i) => {
    const q = i < 20 && await get(path`sys/quotas/rate-limit/${id}`, {}, signal).catch(() => {}); // each read is an audit record
    const interval = typeof q?.interval === "number" ? duration(q.interval) : q?.interval;
    return { id, cells: q ? [q.path ? code(q.path) : "all", `${count(q.rate, q.count_items ? "item" : "request")} in ${interval}`, q.per] : ["open it to see", "", ""] };
  })) };
}

function Limits({ params }) {
  const from = useLoad(allLimits, [], { once: true });
  return html`
    <${Part} title="Rate limits" from=${from} params=${params} columns=${["Limit", "Path", "Rate", "Per"]} create="signet quota write NAME --rate 10 --per token"
      detail=${(name) => html`<${Settings} load=${(signal) => get(path`sys/quotas/rate-limit/${name}`, {}, signal)} read=${() => command`signet quota read ${name}`} />`}
      lead=${from.data?.rows.length ? "A request must be within every limit that covers its path. Each node counts separately." : "No rate limits."} />`;
}
