// The settings that a change removed and added.
import { html } from "../../parts/html.js";
import { Text } from "../../parts/text.js";

/** @typedef {{ setting: string, before?: string, after?: string }} Difference */

/**
 * @param {string} setting
 * @param {string} value
 */
const line = (setting, value) => html`<span><b><${Text} value=${setting} /></b>: <${Text} value=${value} /></span>`;

/** @param {Difference} difference */
function linesOf({ setting, before, after }) {
  if (after && before === after) return html`<li><span />${line(setting, after)}</li>`;
  return html`
    ${before && html`<li class="removed"><span role="img" aria-label="Before">−</span>${line(setting, before)}</li>`}
    ${after && html`<li class="added"><span role="img" aria-label="After">+</span>${line(setting, after)}</li>`}`;
}

/** @param {{ list: Difference[] }} props */
export const Differences = ({ list }) => list.length > 0 && html`<ul class="audit-diff">${list.map(linesOf)}</ul>`;
