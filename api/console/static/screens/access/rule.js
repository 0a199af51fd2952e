// The rule that a denied request lacks, and adding it to a policy's text.

/**
 * @typedef {{ path: string, capabilities: string[] }} Rule
 * @typedef {{ capabilities: string[], rule?: (Rule & { policy: string }) | null }} Result of sys/policies/check
 */

const maxPath = 512; // as in a policy. An audit record cuts off a longer path.

/**
 * Reports whether a path means only itself in a policy. Whoever sends a request chooses its path, which must not be
 * able to add a wildcard, end the quoted string, or start a template.
 * @param {string} path
 */
const isLiteral = (path) => /^\w[\w.:@/-]*$/.test(path) && path.length <= maxPath;

/**
 * Returns the rule that grants what was asked for, or nothing if no rule can safely name the path. An exact rule
 * replaces a wildcard rule on its path, so it must repeat what that one grants. Rules for the same path are merged.
 * @param {Rule} asked
 * @param {Result} result
 * @returns {Rule | undefined}
 */
export function missingRule({ path, capabilities }, result) {
  if (!isLiteral(path)) return undefined;

  const merges = result.rule?.path === path;
  const repeated = merges ? [] : result.capabilities.filter((held) => held !== "deny");
  return { path, capabilities: [...new Set([...repeated, ...capabilities])] };
}

/** @param {Rule} rule */
export const ruleText = ({ path, capabilities }) =>
  `path "${path}" {\n  capabilities = ["${capabilities.join('", "')}"]\n}\n`;

/**
 * Adds a rule to the "path" member of a JSON policy. As in Vault, any object in it may be a list of objects instead.
 * @param {Record<string, any> | object[]} paths
 * @param {Rule} rule
 */
function withJSONRule(paths, { path, capabilities }) {
  if (Array.isArray(paths)) return [...paths, { [path]: { capabilities } }];

  const old = Object.hasOwn(paths, path) ? paths[path] : {};
  if (Array.isArray(old)) return { ...paths, [path]: [...old, { capabilities }] };

  const merged = [...new Set([...old.capabilities ?? [], ...capabilities])];
  return { ...paths, [path]: { ...old, capabilities: merged } };
}

const leadingComments = /^(?:\s|#.*|\/\/.*|\/\*[^]*?\*\/)*/;

/**
 * Returns the text of a stored policy with a rule added, in the policy's own format.
 * @param {string} text HCL or JSON, or "" for a new policy.
 * @param {Rule} rule
 */
export function withRule(text, rule) {
  const header = leadingComments.exec(text)?.[0] ?? "";
  const body = text.slice(header.length);
  if (!body.startsWith("{")) return `${text.trimEnd()}\n${ruleText(rule)}`.trimStart();

  const policy = JSON.parse(body);
  const changed = { ...policy, path: withJSONRule(policy.path ?? {}, rule) };
  return `${header}${JSON.stringify(changed, null, 2)}\n`;
}
