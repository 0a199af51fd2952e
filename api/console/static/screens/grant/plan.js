// Turns the form into a list of writes. Both the requests and the apply file come from that list.
import { get, path, request } from "../../parts/api.js";
import { block } from "../../parts/hcl.js";
import * as kinds from "../../parts/kinds.js";
import { isPlainPath } from "../../parts/text.js";
import { callers, platforms } from "./callers.js";
import { policyOf } from "./permissions.js";

/** Each write is { type, label, at, body }. */
export function planOf(form, picks) {
  const { mount, url, ca } = form, name = form.name || "NAME", segments = mount.split("/");
  const method = [
    { type: "auth", label: mount, at: path`sys/auth/${segments}`,
      body: { type: "jwt", description: platforms[form.platform].label } },
    {
      type: "auth_config", label: mount, at: path`auth/${segments}/config`,
      body: { oidc_discovery_url: url, ...ca && { oidc_discovery_ca_pem: ca + "\n" } },
    },
  ];
  const policy = { type: "policy", label: name, at: kinds.policy.at("", name), body: { policy: policyOf(picks) } };
  const needsPolicy = !!policy.body.policy || !form.policy;
  const token_policies = [needsPolicy && name, form.policy].filter(Boolean);
  return [
    ...form.newMethod ? method : [],
    ...needsPolicy ? [policy] : [],
    {
      type: "role", label: mount === "approle" ? name : `${mount}/${name}`, at: path`auth/${segments}/role/${name}`,
      body: { ...callers[form.caller].role(form), token_policies, token_ttl: form.ttl, token_max_ttl: form.ttl },
    },
  ];
}

export const applyFileOf = (plan) => plan.map(({ type, label, body }) => block(type, label, body)).join("\n");

export function faultOf(form, picks) {
  if (!isPlainPath(form.mount)) return "choose a login method";
  if (!/^\w([\w.-]*\w)?$/.test(form.name)) return "use only letters, digits, hyphens, underscores, and periods in the name";
  if (!policyOf(picks) && !form.policy) return "choose at least one key or profile, and a permission for it";
  return callers[form.caller].fault?.(form);
}

const exists = (at) => get(at).then(() => true, (error) => error.status === 404 ? false : Promise.reject(error));

/**
 * Makes the writes in order, with the role last, so that a failure grants nobody anything. `written` maps the paths of
 * successful writes to { type, label, warnings }, and lets a second attempt continue.
 */
export async function carryOut(plan, written) {
  for (const { type, label, at } of plan) { // the same request creates and overwrites
    if (["policy", "role"].includes(type) && !written.has(at) && await exists(at)) {
      throw new Error(`a ${type} named ${label} already exists. Choose another name`);
    }
  }
  for (const { type, label, at, body } of plan) {
    if (type === "auth" && written.has(at)) continue;
    // Tokens and roles keep the name of a deleted policy, and would share the new access.
    const query = { require_unused: type === "policy" && !written.has(at) };
    const { warnings = [] } = await request("POST", at, { query, body, ownWarnings: true });
    written.set(at, { type, label, warnings: [...new Set([...written.get(at)?.warnings ?? [], ...warnings])] });
  }
}
