// The keys of all mounts and issuers. The server filters, sorts, and pages them.
import { Needs, Problem, usePermitted } from "../../parts/actions.js";
import { get, path } from "../../parts/api.js";
import { Button, Notice } from "../../parts/controls.js";
import { Heading } from "../../parts/frame.js";
import { html, useMemo, useRef, useState } from "../../parts/html.js";
import { Counting, defaultDays, idleIsNotUnneeded, useInventory } from "../../parts/inventory.js";
import { Choice, Nothing, Tabs } from "../../parts/layout.js";
import { Deleted, Find, Restored } from "../../parts/listing.js";
import { Menu } from "../../parts/menu.js";
import { Sentences, lacksOf } from "../../parts/pages.js";
import { href } from "../../parts/route.js";
import { Text, capital, count, number } from "../../parts/text.js";
import { Time, now } from "../../parts/time.js";
import { AddKey } from "./create.js";
import { ExportKeys } from "./export.js";
import { transitMounts } from "./list.js";
import { Filter, KeyTable, inventoryColumns, refine } from "./table.js";

/** @typedef {import("../../parts/inventory.js").Fields} Fields */

const pageSize = 100;
const hour = 3_600_000;
const periods = [7, 30, defaultDays, 365];
const views = new Map([
  ["", "All"],
  ["signing", "Signing"],
  ["encryption", "Encryption"],
  ["hmac", "HMAC"],
  ["unused", "Unused"],
  ["unknown", "Usage unknown"],
  ["never-rotated", "Not rotated"],
  ["not-quantum-safe", "Not quantum-safe"],
  ["deleted", "Deleted"],
]);

/** @param {string} [viewOrSort] */
const dependsOnUsage = (viewOrSort = "") => /^-?(unused|unknown|last-used|requests)$/.test(viewOrSort);

/** @param {{ data: Fields, filters: Fields }} props */
function MissingUsage({ data, filters }) {
  const { unknown } = data.totals.groups;
  const ofKeys = data.keys.flatMap((/** @type {Fields} */ key) => key.usage.reason ?? []);
  const ofLogs = lacksOf([data.usage]);
  const reasons = ofLogs.length ? ofLogs : [...new Set(ofKeys)].map((reason) => `${capital(reason)}.`);
  const allResponded = data.usage.nodes.every((/** @type {Fields} */ node) => node.answered);
  return (unknown > 0 || reasons.length > 0) && html`
    <${Notice} tone="warn">
      <b>The usage numbers are incomplete.</b>${" "}
      ${unknown > 0 && html`
        <a href=${href("keys", { ...filters, show: "unknown", offset: "" })}>${count(unknown, "key")}</a>
        ${" "}may or may not be in use. ${allResponded && "A shorter period may be complete."}`}
      <${Sentences} list=${reasons} />
    <//>`;
}

/** @param {{ offset: number, matching: number, filters: Fields }} props */
function Pages({ offset, matching, filters }) {
  const end = Math.min(offset + pageSize, matching);
  const total = filters.find ? count(matching, "match", "matches") : count(matching, "key");
  const previous = Math.max(0, offset - pageSize) || "";
  return html`
    <p class="row">
      ${offset > 0 && html`<a class="button" href=${href("keys", { ...filters, offset: previous })}>Previous page</a>`}
      ${end < matching && html`<a class="button" href=${href("keys", { ...filters, offset: end })}>Next page</a>`}
      <span class="small muted" role="status">
        ${matching > pageSize && offset < end && `${number(offset + 1)} to ${number(end)} of `}${total}
      </span>
    </p>`;
}

/** @param {{ mount: string, filters: Fields }} props */
export function Inventory({ mount, filters }) {
  const [format, setFormat] = useState("");
  const [round, setRound] = useState(0);
  const [unfolded, setUnfolded] = useState(false);
  const view = views.has(filters.show) ? filters.show : "";
  const days = periods.includes(+filters.days) ? +filters.days : defaultDays;
  const offset = Math.max(0, parseInt(filters.offset) || 0);

  const { owner, tag, sort } = filters;
  const selection = { mount: filters.mount, find: filters.find?.trim(), owner, tag, only: view, sort };
  // The period starts on the hour, so that the server can use its hourly totals.
  const from = useMemo(() => new Date((Math.floor(now() / hour) - days * 24) * hour).toISOString(), [days, round]);
  const period = { usage: "keys", from };

  // A count can be slow, so the keys appear without their usage first.
  const page = view !== "deleted" && { ...selection, offset, limit: pageSize };
  const needsUsage = dependsOnUsage(view) || dependsOnUsage(sort);
  const plain = useInventory(!needsUsage && page, round);
  const counted = useInventory(page && { ...page, ...period }, round);
  const data = counted.data ?? plain.data;
  const mounts = usePermitted(["sys/mounts", "read"], (/** @type {AbortSignal} */ stop) => get("sys/mounts", {}, stop));

  // The tabs and filters stay in place while another page loads. The usage counts arrive later than the others, so
  // the earlier ones are kept, but only if they counted the same keys over the same period.
  const scope = JSON.stringify([selection.mount, selection.find, owner, tag, days]);
  const latest = useRef({ scope, groups: {}, mounts: [], owners: [], tags: [] });
  const knownGroups = latest.current.scope === scope ? latest.current.groups : {};
  if (data) latest.current = { ...data.totals, scope, groups: { ...knownGroups, ...data.totals.groups } };
  const totals = latest.current;

  // The list of deleted keys loads no counts that would replace outdated ones.
  const groups = page ? totals.groups : knownGroups;
  const tabs = [...views]
    .filter(([show]) => show !== "unknown" || show === view || groups.unknown > 0)
    .map(([show, label]) => ({
      label,
      link: href("keys", { ...filters, show, offset: "" }),
      current: show === view,
      total: groups[show || "all"],
    }));
  const columns = inventoryColumns(days).filter((column) => !counted.lacks || !dependsOnUsage(column.sort));
  const exports = ["CSV", "JSON"].map((name) => ({ label: `Export as ${name}`, run: () => setFormat(name) }));
  const mountFilter = html`
    <${Filter} label="Mount" name="mount" values=${[...totals.mounts, ...transitMounts(mounts.data)]}
      filters=${{ ...filters, find: "" }} />`;

  /** @type {Fields[] | undefined} */
  const rows = data?.keys;
  const suspendedAt = new Set(rows?.filter((key) => key.state === "suspended").map((key) => key.mount));
  const activeFilters = [filters.mount, owner, tag, days !== defaultDays].filter(Boolean).length;
  const filtered = view || owner || tag || selection.find || offset;

  return html`
    <${Heading} title="Keys">
      ${page && html`<${Menu} label="Export" items=${exports} />`}<${AddKey} mount=${mount} />
    <//>
    <${Tabs} label="Kind of key" tabs=${tabs} />
    ${!page ? html`
      <div class="stack">
        <div class="row toolbar">${mountFilter}<span class="muted">Deleted from <${Text} value=${mount} /></span></div>
        <${Deleted} at=${path`${mount.split("/")}/keys`} kind="key" mount=${mount} />
      </div>` : html`
      <div class="stack key-inventory ${unfolded ? "" : "folded"}">
        ${view === "unused" && html`<p class="small muted">${idleIsNotUnneeded}</p>`}
        <div class="row toolbar">
          <${Find} screen="keys" label="Find a key" field="key" filters=${{ ...filters, offset: "" }}
            listing=${{ data: rows }} />
          <${Button} kind="narrow-only" aria-expanded=${unfolded} onClick=${() => setUnfolded(!unfolded)}>
            Filters${activeFilters > 0 && ` (${activeFilters})`}
          <//>
          ${mountFilter}
          <${Filter} label="Owner" name="owner" values=${totals.owners} filters=${filters} />
          <${Filter} label="Tag" name="tag" values=${totals.tags} filters=${filters} />
          <span class="spacer small muted wide-only">
            <${Text} value=${mounts.data?.[`${filters.mount}/`]?.description} fold=${60} />
          </span>
          ${!counted.lacks && html`
            <${Choice} label="Usage period" options=${periods.map((n) => [n, `Last ${n} days`])} value=${days}
              onChange=${(/** @type {string} */ value) => refine(filters, { days: value })} />`}
        </div>
        <p class="small muted">
          ${counted.lacks && html`Usage isn't shown. <${Needs} lacks=${counted.lacks} />`}
          ${counted.data && html`Usage was counted at <${Time} value=${counted.data.time} />.`}
          ${counted.busy && html`<${Counting} of=${counted} />`}
          ${" "}<${Button} kind="link" onClick=${() => setRound(round + 1)}>Refresh<//>
        </p>
        ${[...suspendedAt].map((at) => html`<${Restored} key=${at} mount=${at} />`)}
        <${Problem} error=${counted.error ?? plain.error} />
        ${counted.data && html`<${MissingUsage} data=${counted.data} filters=${filters} />`}
        ${rows?.length === 0
          ? html`<${Nothing} title=${filtered ? "No matching keys" : "No keys yet"} />`
          : html`<${KeyTable} rows=${rows} columns=${columns} filters=${filters} />`}
        ${!data && plain.busy && html`<p class="muted" aria-busy="true">Loading…</p>`}
        ${data?.totals.matching > 0 && html`
          <${Pages} offset=${offset} matching=${totals.matching} filters=${filters} />`}
      </div>`}
    ${format && html`
      <${ExportKeys} format=${format} query=${{ ...selection, ...!counted.lacks && period }}
        onClose=${() => setFormat("")} />`}`;
}
