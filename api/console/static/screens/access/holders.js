// Who has a policy.
import { Loaded, usePermitted } from "../../parts/actions.js";
import { get } from "../../parts/api.js";
import { html } from "../../parts/html.js";
import { number } from "../../parts/text.js";
import { Facts, link, roleLabel } from "./shared.js";

/**
 * @typedef {{ roles: string[], role_count: number, applications: string[], application_count: number, tokens: number }}
 *   Holders
 */

const at = "sys/policies/holders";

/**
 * Loads the holders of one policy, or of all if `policy` is empty.
 * @param {string} policy
 * @param {unknown} [revision] A change of this value loads them again.
 */
export function useHolders(policy, revision) {
  const load = (/** @type {AbortSignal} */ signal) => get(at, { policy }, signal);
  return usePermitted([at, "read", "sudo"], load, [policy, revision]);
}

/**
 * @param {unknown[]} links
 * @param {number} total
 */
function shortList(links, total) {
  if (total === 0) return html`<span class="muted">None</span>`;
  const more = total - links.length;
  return [...links.map((one, i) => [i > 0 && ", ", one]), more > 0 && `, and ${number(more)} more`];
}

export const holderColumns = ["Roles", "Applications", "Tokens"];

/**
 * Returns a cell for each of holderColumns.
 * @param {Holders} held
 */
export const holderCells = (held) => [
  shortList(held.roles.map(roleLabel).map((name) => link(name, { part: "roles", name })), held.role_count),
  shortList(held.applications.map((application) => link(application, { application })), held.application_count),
  number(held.tokens),
];

/** @param {{ policies: Holders[] }} data */
const details = ({ policies }) => html`
  <${Facts} rows=${holderCells(policies[0]).map((cell, i) => [holderColumns[i], cell])} />`;

/** @param {{ name: string }} props */
export function PolicyHolders({ name }) {
  const holders = useHolders(name);
  return html`<h3>Who has this policy</h3><${Loaded} from=${holders}>${details}<//>`;
}
