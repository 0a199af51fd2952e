// The table of keys, and its controls. Each key has the fields of the inventory.
import { Tag } from "../../parts/controls.js";
import { html } from "../../parts/html.js";
import { RejectedTag, lastUsed } from "../../parts/inventory.js";
import { Choice } from "../../parts/layout.js";
import { go, href } from "../../parts/route.js";
import { Text, number } from "../../parts/text.js";
import { dateOf, duration, now } from "../../parts/time.js";
import { KeyStatus, tagsOf, typeName } from "./describe.js";

/**
 * @typedef {import("../../parts/inventory.js").Fields} Fields
 * @typedef {{ title: string, sort?: string, look?: string, label?: string, cell: (key: Fields) => unknown }} Column
 */

/**
 * Changes some filters, and returns to the first page.
 * @param {Fields} filters
 * @param {Fields} change
 */
export const refine = (filters, change) => go("keys", { ...filters, offset: "", ...change }, { replace: true });

/** @param {{ label: string, name: string, values: string[], filters: Fields }} props */
export function Filter({ label, name, values, filters }) {
  const options = [...new Set([...values, filters[name]])].filter(Boolean).sort();
  return options.length > 0 && html`
    <${Choice} label=${label} options=${[["", `Any ${name}`], ...options]} value=${filters[name] ?? ""}
      onChange=${(/** @type {string} */ value) => refine(filters, { [name]: value })} />`;
}

/** @type {Column[]} */
export const basicColumns = [
  {
    title: "Type",
    sort: "type",
    look: "nowrap",
    cell: (key) => key.algorithm ?? typeName(key),
  },
  {
    title: "Owner",
    sort: "owner",
    cell: (key) => html`
      ${key.owner && html`<${Text} value=${key.owner} fold=${60} />`}
      ${tagsOf(key).length > 0 && html`<small><${Text} value=${tagsOf(key).join(", ")} fold=${60} /></small>`}`,
  },
];

/** @param {Fields} key */
export const ageInDays = (key) => Math.max(0, Math.floor((now() - Date.parse(key.created)) / 86_400_000));

/**
 * An imported key may be older than it seems, unless it came with its date.
 * @param {Fields} key
 */
function ageOf(key) {
  const age = ageInDays(key) ? duration(ageInDays(key) * 86_400, 1) : "";
  if (!key.imported || key.added) return age || "< 1 day";
  return age ? `At least ${age}` : "Unknown";
}

/** @param {string} text */
const muted = (text) => html`<span class="muted">${text}</span>`;

/**
 * @param {number} days The length of the period that usage covers.
 * @returns {Column[]}
 */
export const inventoryColumns = (days) => [
  ...basicColumns,
  {
    title: "Age",
    sort: "-created",
    look: "nowrap",
    label: "Age",
    cell: (key) => html`<time title=${dateOf(key.created)}>${ageOf(key)}</time>`,
  },
  {
    title: "Last rotation",
    sort: "last-rotation",
    look: "nowrap",
    label: "Last rotation",
    cell: (key) => key.last_rotation ? dateOf(key.last_rotation) : muted("None"),
  },
  {
    title: "Next rotation",
    sort: "next-rotation",
    look: "nowrap optional",
    cell: (key) => key.next_rotation ? dateOf(key.next_rotation) : muted("Manual"),
  },
  {
    title: "Requests",
    sort: "-requests",
    look: "number optional",
    cell: ({ usage }) => usage && `${usage.reason ? "≥ " : ""}${number(usage.requests)}`,
  },
  {
    title: "Last used",
    sort: "last-used",
    look: "number",
    label: "Last used",
    cell: ({ usage }) => html`
      ${usage?.last ? lastUsed(usage) : muted(lastUsed(usage, days))}<${RejectedTag} usage=${usage} />`,
  },
];

/** @param {string} sort */
const reversed = (sort) => sort.startsWith("-") ? sort.slice(1) : `-${sort}`;

/** @param {{ column: Omit<Column, "cell">, filters: Fields }} props */
function Header({ column: { title, sort, look }, filters }) {
  if (!sort) return html`<th class=${look}>${title}</th>`;

  const current = filters.sort || "name";
  const active = current === sort || current === reversed(sort);
  const descending = current.startsWith("-") !== (title === "Age"); // the greatest age has the earliest creation
  return html`
    <th class=${look} aria-sort=${active ? (descending ? "descending" : "ascending") : undefined}>
      <button type="button" class="link" onClick=${() => refine(filters, { sort: active ? reversed(current) : sort })}>
        ${title}
      </button>
    </th>`;
}

/** @param {{ row: Fields, columns: Column[], filters: Fields }} props */
function Row({ row, columns, filters }) {
  const issuer = row.kind === "issuer";
  const shortName = row.name.split("/").at(-1);
  const name = filters.mount ? shortName : row.name;
  const link = issuer ? href("issuers", { issuer: shortName }) : href("keys", { ...filters, key: name });
  return html`
    <tr>
      <th scope="row">
        <a class="name" data-row href=${link}><${Text} value=${name} /></a>
        ${issuer && html` <${Tag} tone="plain">Issuer<//>`}
        <${KeyStatus} ...${row} />
        ${row.description && html`<small><${Text} value=${row.description} fold=${100} /></small>`}
      </th>
      ${row.type
        ? columns.map(({ look, label, cell }) => html`<td class=${look} data-label=${label}>${cell(row)}</td>`)
        : html`<td colspan=${columns.length} class="muted">Open it for details</td>`}
    </tr>`;
}

/**
 * Without `rows`, it shows only the headers, so that they keep the focus while another order loads.
 * @param {{ rows?: Fields[], columns: Column[], filters: Fields }} props
 */
export function KeyTable({ rows = [], columns, filters }) {
  const headers = [{ title: "Name", sort: "name" }, ...columns];
  const orders = headers.flatMap(({ title, sort }) => !sort ? [] : [
    [sort, `Sort by ${title.toLowerCase()}`],
    [reversed(sort), `Sort by ${title.toLowerCase()}, reversed`],
  ]);
  return html`
    <p class="key-order">
      <${Choice} label="Sort order" options=${orders} value=${filters.sort || "name"}
        onChange=${(/** @type {string} */ sort) => refine(filters, { sort })} />
    </p>
    <table class="cards key-list">
      <thead><tr>${headers.map((column) => html`<${Header} column=${column} filters=${filters} />`)}</tr></thead>
      <tbody>
        ${rows.map((row) => html`<${Row} key=${row.name} row=${row} columns=${columns} filters=${filters} />`)}
      </tbody>
    </table>`;
}
