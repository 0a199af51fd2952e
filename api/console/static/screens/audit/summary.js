// The main facts of a record, with labels in words.
import { html } from "../../parts/html.js";
import { href } from "../../parts/route.js";
import { Text, number } from "../../parts/text.js";
import { dateTime } from "../../parts/time.js";
import { Differences } from "./differences.js";
import { callerOf, roleOf } from "./records.js";

/** @param {string} [value] */
const text = (value) => value && html`<${Text} value=${value} />`;

/** @param {string} [value] */
const code = (value) => value && html`<code>${text(value)}</code>`;

/**
 * @param {unknown} content
 * @param {object} filters
 */
const search = (content, filters) => content && html`<a href=${href("audit", filters)}>${content}</a>`;

/** @param {string} [accessor] */
const token = (accessor) => search(code(accessor), { accessor, descendants: "true" });

/**
 * Returns the differences that the record of a write contains.
 * @param {Record<string, string>} fields
 */
function differencesIn({ settings, settings_previous: previous }) {
  try {
    const after = new Map(Object.entries(JSON.parse(settings ?? "{}")));
    const before = new Map(Object.entries(JSON.parse(previous ?? "{}")));
    return [...(previous ? before : after).keys()]
      .map((setting) => ({ setting, before: before.get(setting), after: after.get(setting) }));
  } catch {
    return []; // the record was truncated, which the summary says
  }
}

/** @param {{ r: Record<string, any> }} props */
export function Summary({ r }) {
  const fields = r.fields ?? {};
  const role = roleOf(r);
  const key = r.issuer ?? r.key;
  const facts = [
    ["Time", `${dateTime(r.time)}${r.time.slice(19, 23)} UTC`],
    ["Caller", text(callerOf(r))],
    ["Login", text(fields.login)],
    ["Role", search(text(role), { role: role?.includes("/") ? role : `approle/${role}` })],
    [r.issuer ? "Issuer" : "Key", search(text(key), { key })],
    ["Key version", r.key_version],
    ["Device", text(fields.device)],
    ["Device key", code(fields["device.key"])],
    ["JWT ID", search(code(r.jti), { jti: r.jti })],
    ["Approvers", text(fields["approval.approvers"])],
    ["Error", code(r.code)],
    ["Details", text(r.detail)],
    ["Address", code(r.remote)],
    ["Accessor", token(r.accessor)],
    ["New token", token(fields.new_accessor)],
    ["Request ID", code(r.request_id)],
    ["Trace ID", code(fields.trace_id)],
    ["Correlation ID", code(fields.correlation_id)],
    ["Node", html`${text(r.node)}, record ${number(r.seq)}`],
  ];
  const differences = differencesIn(fields);

  return html`
    <dl class="facts audit-summary">
      ${facts.map(([label, value]) => value && html`<dt>${label}</dt><dd>${value}</dd>`)}
    </dl>
    ${differences.length > 0 && html`<h3>${r.outcome === "ok" ? "Changes" : "Requested changes"}</h3>`}
    <${Differences} list=${differences} />
    ${(r.truncated || fields.settings_incomplete) && html`
      <p class="warn">This record is incomplete, because it was too large.</p>`}`;
}
