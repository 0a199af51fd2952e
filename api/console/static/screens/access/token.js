// What the console says about a service token. Each function takes the result of a lookup.
import { post } from "../../parts/api.js";
import { relative } from "../../parts/time.js";

/** @typedef {Record<string, any>} Token */

/**
 * @param {string} accessor
 * @param {AbortSignal} signal
 * @returns {Promise<Token>}
 */
export const lookUp = (accessor, signal) => post("auth/token/lookup-accessor", { accessor }, signal);

/** @param {Token} [token] */
export const isSession = (token) => token?.path === "sys/console/session";

/** @param {Token} [token] */
export const isRoot = (token) => !!token?.policies?.includes("root");

/** @param {Token} token */
const loginMountOf = (token) => /^auth\/(.+)\/login$/.exec(token.path)?.[1];

/**
 * Returns the token's role as the Roles tab names it, such as "web", "oidc/staff", or "token/jobs".
 * @param {Token} token
 * @returns {string | undefined}
 */
export function roleOf(token) {
  if (token.role) return `token/${token.role}`;

  const mount = loginMountOf(token);
  return token.login_role && mount && mount !== "approle" ? `${mount}/${token.login_role}` : token.login_role;
}

/**
 * The role replaces a display name that only says which auth method was used.
 * @param {Token} token
 * @returns {string}
 */
export function nameOf(token) {
  const unnamed = ["approle", "token", loginMountOf(token)?.replaceAll("/", "-")].includes(token.display_name);
  const role = token.role || token.login_role;
  return unnamed && role ? role : token.display_name;
}

/**
 * Returns when the token stops working, which is early if an ancestor expires first, or nothing if it never does.
 * @param {Token} token
 * @returns {string | undefined}
 */
export const expiryOf = (token) => token.effective_expire_time ?? token.expire_time;

/**
 * Returns a phrase such as "in 8 hours, with its parent".
 * @param {Token} token
 */
export function expiryInWords(token) {
  const expiry = expiryOf(token);
  if (!expiry) return "never";
  return token.effective_expire_time ? `${relative(expiry)}, with its parent` : relative(expiry);
}

/**
 * Reports whether renewing an ancestor would postpone an expiry that the ancestor causes.
 * @param {Token} token
 */
export function parentCanExtend({ effective_expire_time: expiry, parent_max_expire_time: limit }) {
  return !!expiry && (!limit || Date.parse(limit) > Date.parse(expiry));
}
