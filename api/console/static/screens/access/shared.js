// What the parts of this screen share.
import { Command, Loaded } from "../../parts/actions.js";
import { get, path } from "../../parts/api.js";
import { Section, Button, verbatim } from "../../parts/controls.js";
import { html, useEffect, useRef, useState } from "../../parts/html.js";
import { go, href } from "../../parts/route.js";
import { Text, number } from "../../parts/text.js";

/** Recognizes credentials of Signet and Vault, JWTs and unseal shares, which must stay out of the fragment. */
export const looksSecret = (text) =>
  /(sg[a-z]1?|hv[sbr])\.[\w-]{8}|\bs\.\w{24}|eyJ[\w-]+\.|[0-9a-fA-F]{96}|A[A-Za-z0-9+/]{63}/.test(text);
export const secretRefused = "This looks like a token or another secret, so it was neither sent nor kept.";

export const sentence = (text) => html`
  <${Text} value=${text.replace(/^./, (c) => c.toUpperCase()).replace(/\.?$/, ".")} fold=${1000} />`;
export const code = (value) => html`<code><${Text} value=${value} /></code>`;
export const link = (value, params, screen = "access") => html`
  <a href=${href(screen, params)}><${Text} value=${value} /></a>`;
export const links = (names, part) =>
  names?.length ? names.map((name, i) => [i ? ", " : "", link(name, { part, name })]) : "none";

/** Shows the rows that have a value. Text is escaped, and templates stay as they are. */
export const Facts = ({ rows }) => html`
  <dl class="facts">${rows.map(([name, value]) => value && html`
    <dt><${Text} value=${name} /></dt>
    <dd>${typeof value === "string" ? html`<${Text} value=${value} />` : value}</dd>`)}</dl>`;

/** Turns "auth/approle/web" into "web", and "auth/team/ci/web" into "team/ci/web". */
export const roleLabel = (role) => role.replace(/^auth\/(approle\/(?!.*\/))?/, "");

/** Reads a role that the API labels "web" or "team/ci/web". The caller may not be allowed to read the mount's type. */
export function readRole(label, signal) {
  const parts = label.split("/"), read = (roles) =>
    get(path`auth/${parts.length > 1 ? parts.slice(0, -1) : "approle"}/${roles}/${parts.at(-1)}`, {}, signal);
  return read("role").catch((error) => error.code === "unsupported_path" ? read("certs") : Promise.reject(error));
}

/** The open object. It takes the focus, and Escape closes it. */
export function Opened({ title, back, children }) {
  const ref = useRef(), close = () => go("access", back);
  useEffect(() => ref.current.focus(), []);
  return html`
    <div ref=${ref} tabindex="-1"
      onKeyDown=${(e) => e.key === "Escape" && !e.target.closest("dialog, textarea") && close()}>
      <${Section} class="box" title=${html`<${Text} value=${title} />`}
        tools=${html`<${Button} kind="small" shortcut="Esc" onClick=${close}>Close<//>`}>${children}<//>
    </div>`;
}

const step = 20;

/**
 * A table of from.data.rows, each { id, words, cells }, whose ids are values of the fragment's `open`. Its field
 * filters the rows, and Enter opens a typed id, so that it also works where listing is denied. `add` is the button
 * for a new row, and `create` the command where there is no form.
 */
export function Listing({ title, from, params, open, label, columns, lead, add, create, children }) {
  const filter = `${title.split(" ").at(-1).toLowerCase()}_filter`, text = params[filter] ?? "";
  const [most, setMost] = useState(step);
  const [refused, setRefused] = useState(false);
  const onInput = ({ target }) => {
    setRefused(looksSecret(target.value));
    if (looksSecret(target.value)) target.value = "";
    go("access", { ...params, [filter]: target.value }, { replace: true });
  };
  const rows = from.data?.rows.filter((row) =>
    `${row.id} ${row.words ?? ""}`.toLowerCase().includes(text.trim().toLowerCase())) ?? [];
  const at = (id) => ({ ...params, [open]: id });
  const field = useRef();
  const onSubmit = (e) => (e.preventDefault(), go("access", at(field.current.value.trim())));
  useEffect(() => void (document.activeElement !== field.current && (field.current.value = text)),
    [text]); // the fragment lags behind typing
  return html`
    <${Section} class="access-list" title=${title} tools=${html`
      <form onSubmit=${onSubmit}>
        <input ref=${field} class="input" aria-label=${label} placeholder=${label} data-search onInput=${onInput}
          ...${verbatim} />
      </form>
      ${add}`}>
      ${refused && html`<p class="pad warn" role="alert">${secretRefused}</p>`}
      <${Loaded} from=${from}>${() => html`
        <p class="pad muted">${lead}${text && ` ${number(rows.length)} shown for the filter.`}</p>
        ${rows.length > 0 && html`
          <table class="cards members-list">
            <thead><tr>${columns.map((name) => html`<th>${name}</th>`)}</tr></thead>
            <tbody>${rows.slice(0, most).map(({ id, name = id, note, cells = [] }) => html`
              <tr key=${id} class=${params[open] === id ? "open" : ""}>
                <th scope="row">
                  <a class="name" data-row href=${href("access", at(id))}><${Text} value=${name} /></a>${note}
                </th>
                ${cells.map((cell, i) => html`<td data-label=${columns[i + 1]}>${cell}</td>`)}
              </tr>`)}
            </tbody>
          </table>`}`}
      <//>
      <div class="pad stack access-foot">
        ${rows.length > most && html`
          <p><${Button} onClick=${() => setMost(most * 5)}>Show more than ${most} of ${number(rows.length)}<//></p>`}
        ${children}
        ${create && html`<p class="small muted">To create one:</p><${Command} text=${create} />`}
      </div>
    <//>`;
}

export const Part = ({ params, detail, ...rest }) => html`
  <div class="access-pair">
    <${Listing} params=${params} open="name" label="Filter, or open by name" ...${rest} />
    ${params.name && html`
      <${Opened} key=${params.name} title=${params.name} back=${{ ...params, name: "" }}>${detail(params.name)}<//>`}
  </div>`;
