// Applications.
import { Action, ActionDialog, Loaded, command, useRights } from "../../parts/actions.js";
import { get, path, post, useLoad } from "../../parts/api.js";
import { Field, Tag } from "../../parts/controls.js";
import { Edit } from "../../parts/form.js";
import { html, useState } from "../../parts/html.js";
import * as kinds from "../../parts/kinds.js";
import { go } from "../../parts/route.js";
import { capital, count } from "../../parts/text.js";
import { PageLinks, note, pairs, time, usePage } from "./pages.js";
import { openRole } from "./roles.js";
import { Facts, Listing, Opened, code, link, links } from "./shared.js";

export function Applications({ params, changes }) {
  const { data, error, lacks, reload } = usePage("identity/applications", params.applications_after, changes);
  const rows = data?.entries.map(([id, a]) => ({
    id, blocked: a?.state === "blocked", note: a && note(a.owner), words: a && [a.owner, a.state, a.policies],
    cells: !a ? ["not readable", "", ""] : [
      html`<${Tag} tone=${{ active: "good", blocked: "bad" }[a.state]}>${capital(a.state)}<//>`, links(a.policies, "policies"),
      links(a.roles, "roles")],
  })).sort((a, b) => b.blocked - a.blocked);
  const blocked = rows?.filter((row) => row.blocked).length;
  return html`
    <${Listing} title="Applications" from=${{ data: rows && { rows }, error, lacks }} params=${params}
      open="application" label="Filter, or open by name"
      lead=${rows?.length ? `${count(rows.length, "application")}${blocked ? `, ${blocked} blocked` : ""}.`
        : "No applications yet. An application names a service, which logs in by a role."}
      columns=${["Application", "State", "Own policies", "Roles"]}
      add=${html`<${Edit} look="small" kind=${kinds.application}
        onDone=${(application) => (reload(), go("access", { application }))}>Create application<//>`}>
      <${PageLinks} page=${data} params=${params} cursor="applications_after" />
    <//>`;
}

export function Application({ params, onChange }) {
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
          <p class="lead">
            ${blocked ? "Blocked: its tokens and logins are denied."
              : a.activation_time ? "Active." : "Registered. It has never logged in."}
          </p>
          <${Facts} rows=${[
            ["Blocked since", time(a.block_time)], ["Reason", a.block_reason], ["Owner", a.owner],
            ["Description", a.description],
            ["Own policies", links(a.policies, "policies")], ["Roles", links(a.roles, "roles")],
            ["First login", time(a.activation_time)], ...pairs(a.metadata),
          ]} />
        </div>`}
      <//>
      <div class="pad row">
        ${loaded.data && html`
          <${Edit} kind=${kinds.application} name=${name} lacks=${lacks(at, "update")}
            onDone=${() => (loaded.reload(), onChange())}>Edit<//>
          <${Edit} kind=${kinds.role} initial=${{ name: loaded.data.roles?.length ? "" : name, application: name }}
            onDone=${openRole}>Create AppRole<//>`}
        ${offered.map((label) => html`
          <${Action} lacks=${lacks(`${at}/${label.toLowerCase()}`, "update")}
            onClick=${() => setVerb(label.toLowerCase())}>${label}…<//>`)}
        ${link("View in audit log", { application: name }, "audit")}
        ${link("Check its access", { who: "application", name })}
        ${link("History", { history: "application", name }, "audit")}
        <span role="status">${done && `It was ${done}ed.`}</span>
      </div>
      ${verb && html`
        <${ActionDialog} title=${blocks ? "Block the application?" : "Unblock the application?"}
          confirm=${blocks ? "Block" : "Unblock"} danger=${blocks}
          ready=${!blocks || !!reason.trim()}
          command=${command`signet application ${verb} ${name} ${blocks ? ["--reason", reason] : []}`}
          act=${() => post(path`identity/applications/${name}/${verb}`, blocks ? { reason } : {})}
          onDone=${() => (setDone(verb), setVerb(), loaded.reload(), onChange())} onClose=${() => setVerb()}>
          ${blocks ? html`
            <p>Every node rejects the tokens and logins of ${code(name)} from the next request on, until you unblock it.</p>
            <${Field} label="Reason" hint="Its callers see this text." value=${reason} onChange=${setReason} />`
            : html`<p>The secret IDs and unexpired tokens of ${code(name)} work again. If one has leaked, destroy or revoke it first.</p>`}
        <//>`}
    <//>`;
}
