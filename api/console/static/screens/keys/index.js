// Keys: the list of a mount, or one key.
import { html } from "../../parts/html.js";
import { Key } from "./key.js";
import { KeyList } from "./list.js";

export default function Keys({ params }) {
  const mount = params.get("mount")?.replace(/^\/|\/$/g, "") || "transit";
  const filters = { ...Object.fromEntries(params), mount };
  return filters.key ? html`<${Key} key="${mount}/${filters.key}" mount=${mount} name=${filters.key} filters=${filters} />`
    : html`<${KeyList} mount=${mount} filters=${filters} />`;
}
