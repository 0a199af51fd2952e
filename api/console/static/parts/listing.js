// The lists of issuers and of keys: pages, search, and what was deleted or restored.
import { Command, Loaded, command, usePermitted } from "./actions.js";
import { get, list, useLoad } from "./api.js";
import { CopyButton, Notice, verbatim } from "./controls.js";
import { html } from "./html.js";
import { Nothing, Table } from "./layout.js";
import { go, href } from "./route.js";
import { Text, count, number } from "./text.js";
import { Time } from "./time.js";

/**
 * Loads one page with details. A search of a longer list loads all names, once. Each row is
 * { name, info }, without info if the caller may not read it or it is on another page.
 */
export function useListing(at, { find = "", after }, limit) {
  const load = (signal) => list(at, { detail: true, after, limit }, signal);
  const { data, error, lacks, reload } = usePermitted([at + "/", "list"], load, [after, limit], {});
  const partial = after || data?.next;
  const all = useLoad(find && partial && ((signal) => list(at, {}, signal)), [at], { once: true });
  const infos = new Map(Object.entries(data?.key_info ?? {}));
  const matches = (name) =>
    `${name} ${infos.get(name)?.description ?? ""}`.toLowerCase().includes(find.trim().toLowerCase());
  const found = (find && partial ? all.data : data)?.keys.filter(matches);
  return {
    data: found?.slice(0, limit).map((name) => ({ name, info: infos.get(name) })),
    found: found?.length, next: data?.next, partial, empty: !partial && data?.keys.length === 0,
    error: error ?? all.error, lacks, reload,
  };
}

/** Narrows the list while typing. Enter opens the only match, or else the name as typed, which needs no list. */
export function Find({ screen, label, field, filters, listing: { data: rows, lacks } }) {
  const open = (e) => {
    e.preventDefault();
    go(screen, { ...filters, find: "", [field]: rows?.length === 1 ? rows[0].name : filters.find?.trim() });
  };
  return html`
    <form onSubmit=${open}>
      <input class="input" aria-label=${label} placeholder=${lacks ? "Type a name, and press Enter" : label}
        data-search value=${filters.find ?? ""} ...${verbatim}
        onInput=${(e) => go(screen, { ...filters, find: e.target.value }, { replace: true })} />
    </form>`;
}

export const Pages = ({ screen, filters, listing: { data: rows, found, next } }) => filters.find
  ? rows && html`
    <p class="small muted" role="status">
      ${count(found, "match", "matches")}${found > rows.length && `; these are the first ${rows.length}`}.
    </p>`
  : (filters.after || next) && html`
    <p class="row">
      ${filters.after && html`<a class="button" href=${href(screen, { ...filters, after: "" })}>First page</a>`}
      ${next && html`<a class="button" href=${href(screen, { ...filters, after: next })}>Next page</a>`}
    </p>`;

export const mountFlag = (mount) => mount && mount !== "transit" ? ["--mount", mount] : [];

export function Deleted({ at, kind, mount }) {
  const deleted = usePermitted([at + "/", "list"], (signal) => list(at, { deleted: true }, signal)), most = 50;
  const undelete = (name) => command`signet ${kind} undelete ${name} ${mountFlag(mount)}`;
  return html`
    <${Loaded} from=${deleted}>${({ keys, key_info }) => !keys.length ? html`
      <${Nothing} title="No deleted ${kind}s" />` : html`
      <${Table} columns=${["Name", "Status", ""]}>
        ${keys.slice(0, most).map((name) => html`
          <tr>
            <th scope="row"><${Text} value=${name} /></th>
            <td>Unusable. Can be undeleted until <${Time} value=${key_info[name].destroy_time} /></td>
            <td class="number"><${CopyButton} kind="small" text=${undelete(name)}>Copy undelete command<//></td>
          </tr>`)}
      <//>
      ${keys.length > most && html`<p class="foot">These are the first ${most} of ${number(keys.length)}.</p>`}`}
    <//>`;
}

/** Says whether a restore suspended an issuer's key, a key, or keys of a mount. Render it only beside a suspension. */
export function Restored({ issuer, mount, name }) {
  const at = "sys/storage/raft/restored", { data } = usePermitted([at, "read", "sudo"], (signal) => get(at, {}, signal));
  const keys = data?.keys.filter((key) =>
    issuer ? key.issuer === issuer : key.mount === mount && (!name || key.name === name));
  const one = keys?.length === 1 && keys[0];
  return keys?.length > 0 && html`
    <${Notice} tone="warn"><div class="stack">
      <p>
        A disaster-recovery restore suspended ${one ? html`the key <b><${Text} value=${one.name} /></b>`
          : count(keys.length, "key")}.
      </p>
      <p>Before you re-enable a key, check that it was not compromised or destroyed after the backup.</p>
      <${Command} text=${command`signet operator snapshot enable ${one ? [one.name, ...mountFlag(one.mount)] : []}`} />
    </div><//>`;
}
