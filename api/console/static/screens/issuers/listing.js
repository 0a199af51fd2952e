// The lists of issuers and of keys: pages, search, and what was deleted or restored.
import { Command, command, Problem } from "../../parts/actions.js";
import { get, list, useLoad } from "../../parts/api.js";
import { Box, CopyButton, Field, Notice } from "../../parts/controls.js";
import { html, useRef } from "../../parts/html.js";
import { go, href } from "../../parts/route.js";
import { count, number, Text } from "../../parts/text.js";
import { Time } from "../../parts/time.js";

/**
 * Loads one page with details. A search of a longer list loads all names, once. Each row is
 * { name, info }, without info if the caller may not read it or it is on another page.
 */
export function useListing(at, { find = "", after }, limit) {
  const { data, error, reload } = useLoad((signal) => list(at, { detail: true, after, limit }, signal), [at, after]);
  const partial = after || data?.next;
  const all = useLoad(find && partial && ((signal) => list(at, {}, signal)), [at], { once: true });
  const found = (find && partial ? all.data : data)?.keys.filter((name) => name.toLowerCase().includes(find.trim().toLowerCase()));
  const infos = new Map(Object.entries(data?.key_info ?? {}));
  const rows = found?.slice(0, limit).map((name) => ({ name, info: infos.get(name) }));
  return { rows, found: found?.length, next: data?.next, empty: !partial && data?.keys.length === 0, error: error ?? all.error, reload };
}

/** Narrows the list while typing. Enter opens the only match, or else the name as typed, which needs no list. */
export function Find({ label, field, filters, listing: { rows } }) {
  const open = (e) => {
    e.preventDefault();
    go("issuers", { ...filters, find: "", [field]: rows?.length === 1 ? rows[0].name : filters.find?.trim() });
  };
  return html`
    <form onSubmit=${open}>
      <${Field} label=${label} placeholder="Name, then Enter" data-search value=${filters.find ?? ""}
        onChange=${(find) => go("issuers", { ...filters, find }, { replace: true })} />
    </form>`;
}

export const Pages = ({ filters, listing: { rows, found, next } }) => filters.find
  ? rows && html`<p class="small muted" role="status">${count(found, "match", "matches")}${found > rows.length && `; these are the first ${rows.length}`}.</p>`
  : (filters.after || next) && html`
    <p class="row">
      ${filters.after && html`<a href=${href("issuers", { ...filters, after: "" })}>First page</a>`}
      ${next && html`<a href=${href("issuers", { ...filters, after: next })}>Next page</a>`}
    </p>`;

/** Returns the name that the fragment has, or else the first of the list, which stays open while the list is searched or paged. */
export function useOpened(listing, named) {
  const first = useRef();
  first.current ??= listing.rows?.[0]?.name;
  return named || first.current;
}

/** A card for each issuer of the page. outlook(info) gives its tone and a few words. */
export const Picker = ({ label, field, name, filters, listing, outlook, children }) => html`
  <div class="issuer-picker">
    ${listing.rows?.map((row) => {
      const [tone, text] = row.info ? outlook(row.info) : [];
      return html`
        <a key=${row.name} href=${href("issuers", { ...filters, [field]: row.name })} aria-current=${row.name === name} data-row>
          <b><${Text} value=${row.name} /></b>${text && html`<span class="small ${tone}">${text}</span>`}
        </a>`;
    })}
    <${Problem} error=${listing.error} />
    <${Find} label=${label} field=${field} filters=${filters} listing=${listing} />
    ${children && html`<div class="beside-field">${children}</div>`}
  </div>
  <${Pages} filters=${filters} listing=${listing} />`;

export const mountFlag = (mount) => mount && mount !== "transit" ? ["--mount", mount] : [];

export function Deleted({ at, kind, mount }) {
  const { data } = useLoad((signal) => list(at, { deleted: true }, signal), [at], { once: true });
  const names = data?.keys ?? [], most = 50;
  return names.length > 0 && html`
    <${Box} title="Deleted ${kind}s" tools=${names.length > most && `The first ${most} of ${number(names.length)}`}>
      <table class="cards"><tbody>
        ${names.slice(0, most).map((name) => html`
          <tr>
            <th scope="row"><${Text} value=${name} /></th>
            <td>Unusable. Can be undeleted until <${Time} value=${data.key_info[name].destroy_time} /></td>
            <td class="number"><${CopyButton} kind="small" text=${command`signet ${kind} undelete ${name} ${mountFlag(mount)}`}>Copy undelete command<//></td>
          </tr>`)}
      </tbody></table>
    <//>`;
}

/** Says whether a restore suspended an issuer's key, a key, or keys of a mount. Asking needs sudo, so render it only beside a suspension. */
export function Restored({ issuer, mount, name }) {
  const { data } = useLoad((signal) => get("sys/storage/raft/restored", {}, signal), [], { once: true });
  const keys = data?.keys.filter((key) => issuer ? key.issuer === issuer : key.mount === mount && (!name || key.name === name));
  const one = keys?.length === 1 && keys[0];
  return keys?.length > 0 && html`
    <${Notice} tone="warn"><div class="stack">
      <p>A disaster-recovery restore suspended ${one ? html`the key <b><${Text} value=${one.name} /></b>` : count(keys.length, "key")}.</p>
      <p>Before you re-enable a key, check that it was not compromised or destroyed after the backup.</p>
      <${Command} text=${command`signet operator snapshot enable ${one ? [one.name, ...mountFlag(one.mount)] : []}`} />
    </div><//>`;
}
