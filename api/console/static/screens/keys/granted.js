// The keys that a caller's policies name, for a caller who can't list keys.
import { Needs } from "../../parts/actions.js";
import { Section } from "../../parts/controls.js";
import { html } from "../../parts/html.js";
import { Nothing, Table } from "../../parts/layout.js";
import { href } from "../../parts/route.js";
import { Text } from "../../parts/text.js";

/** @typedef {{ mount: string, name: string, operations: string[] }} GrantedKey */

/** @param {GrantedKey} props */
const Row = ({ mount, name, operations }) => html`
  <tr>
    <th scope="row">
      ${operations.includes("read")
        ? html`<a class="name" data-row href=${href("keys", { mount, key: name })}><${Text} value=${name} /></a>`
        : html`<b><${Text} value=${name} /></b><small>Opening this key requires permission to read it.</small>`}
    </th>
    <td data-label="Mount"><${Text} value=${mount} /></td>
    <td data-label="Your permissions">${operations.join(", ")}</td>
  </tr>`;

/** @param {{ keys?: GrantedKey[], find?: string, lacks: object }} props */
export function GrantedKeys({ keys = [], find = "", lacks }) {
  const shown = keys.filter(({ name }) => name.toLowerCase().includes(find.trim().toLowerCase()));
  return html`
    <${Section} title="Your keys" about="Named in your policies">
      ${shown.length === 0 ? html`<${Nothing} title="No keys to show" />` : html`
        <${Table} columns=${["Name", "Mount", "Your permissions"]}>
          ${shown.map((key) => html`<${Row} ...${key} />`)}
        <//>`}
    <//>
    <p class="small muted">
      To open another key, type its name. You can't list all keys. <${Needs} lacks=${lacks} />
    </p>`;
}
