// Tabs, tables, and lists that several screens share.
import { html } from "./html.js";
import { Icon } from "./icon.js";
import { Phrase } from "./phrase.js";
import { number, visible } from "./text.js";

/** Each tab is { label, link, current }, with an optional `total`. */
export const Tabs = ({ label, tabs }) => html`
  <nav class="tabs" aria-label=${label}>
    ${tabs.map((tab) => html`
      <a href=${tab.link} aria-current=${tab.current}>
        ${tab.label}${tab.total !== undefined && html` <small>${number(tab.total)}</small>`}
      </a>`)}
  </nav>`;

/** A column is a title or [title, class]. The column of actions has an empty title. */
export const Table = ({ columns, class: more = "", children }) => html`
  <table class="cards ${more}">
    <thead><tr>
      ${columns.map((column) => [column].flat()).map(([title, look]) => html`
        <th class=${look}>${title || html`<span class="unseen">Actions</span>`}</th>`)}
    </tr></thead>
    <tbody>${children}</tbody>
  </table>`;

/** Stands in for an empty list or chart. */
export const Nothing = ({ title, children }) => html`
  <div class="nothing"><b>${title}</b>${children && html`<p class="muted">${children}</p>`}</div>`;

/** A row of a list of class "items". The children are its action. */
export const Item = ({ tone = "", icon = "alert", title, text, children }) => html`
  <li>
    <span class="mark ${tone}"><${Icon} name=${icon} weight="1.7" /></span>
    <p class="spacer"><b><${Phrase} value=${title} /></b> <span class="muted"><${Phrase} value=${text} /></span></p>
    ${children}
  </li>`;

/** A select for a toolbar, whose label only screen readers get. Options are values or [value, label]. */
export const Choice = ({ label, options, value, onChange, kind = "" }) => html`
  <select class="button ${kind}" aria-label=${label} value=${value} onChange=${(e) => onChange(e.target.value)}>
    ${options.map((one) => [one].flat()).map(([id, text = id]) => html`<option value=${id}>${visible(text)}</option>`)}
  </select>`;

/** A button that opens the file chooser. onChange gets a list of files. */
export function FileButton({ label, multiple, onChange }) {
  const choose = ({ target }) => {
    onChange([...target.files]);
    target.value = ""; // so that a changed file can be chosen again
  };
  return html`
    <label class="button small">
      ${label}<input class="unseen" type="file" multiple=${multiple} onChange=${choose} />
    </label>`;
}
