// What the lists of applications and tokens share.
import { usePermitted } from "../../parts/actions.js";
import { list } from "../../parts/api.js";
import { html } from "../../parts/html.js";
import { Text } from "../../parts/text.js";
import { Time } from "../../parts/time.js";
import { link } from "./shared.js";

const limit = 500;
export const note = (value) => html`<div class="small muted access-note"><${Text} value=${value} fold=${60} /></div>`;
export const time = (value) => value && html`<${Time} value=${value} />`;
export const pairs = (map) => Object.entries(map ?? {}).map(([name, value]) => ["Metadata", `${name} = ${value}`]);

/** Loads a page as [name, details] pairs. A name has no details if the caller may not read them. */
export function usePage(at, after, changes) {
  return usePermitted([at + "/", "list"], async (signal) => {
    const { keys, key_info = {}, next } = await list(at, { detail: true, limit, after }, signal);
    return { entries: keys.map((key) => [key, Object.hasOwn(key_info, key) ? key_info[key] : undefined]), next,
      partial: !!(next || after) };
  }, [after, changes], {});
}

export const PageLinks = ({ page, params, cursor }) => page?.partial && html`
  <p class="row">The counts and the filter cover this page only.
    ${params[cursor] && link("First page", { ...params, [cursor]: "" })}${page.next &&
      link("Next page", { ...params, [cursor]: page.next })}</p>`;
