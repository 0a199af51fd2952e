// Keys: the fullest list that the caller may see, or one key.
import { useRights } from "../../parts/actions.js";
import { html } from "../../parts/html.js";
import { inventoryPath } from "../../parts/inventory.js";
import { Inventory } from "./inventory.js";
import { Key } from "./key.js";
import { KeyList } from "./list.js";

export default function Keys({ params, session }) {
  const rights = useRights([inventoryPath]);
  const filters = { ...Object.fromEntries(params), mount: params.get("mount")?.replace(/^\/|\/$/g, "") };
  const mount = filters.mount || "transit";

  if (filters.key) {
    // The inventory names a key with its mount, as in team/eu/web.
    const [, at = mount, name = filters.key] = /^(\w.*)\/([^/]+)$/.exec(filters.key) ?? [];
    return html`<${Key} key="${at}/${name}" mount=${at} name=${name} filters=${filters} />`;
  }
  if (!rights.known) return html`<p class="muted" aria-busy="true">Loading…</p>`;

  const lacks = rights(inventoryPath, "read", "sudo");
  return lacks
    ? html`<${KeyList} mount=${mount} filters=${{ ...filters, mount }} granted=${session.keys} lacksInventory=${lacks} />`
    : html`<${Inventory} mount=${mount} filters=${filters} />`;
}
