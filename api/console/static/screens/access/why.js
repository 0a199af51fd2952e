// "Why was it denied?": the question, the request that it may come from, and the node's answer.
import { Command, Loaded, Problem, command } from "../../parts/actions.js";
import { get, path, post, useLoad } from "../../parts/api.js";
import { Section, Button, CopyButton, Field, Notice } from "../../parts/controls.js";
import { html, useLayoutEffect, useState } from "../../parts/html.js";
import { readPage } from "../../parts/pages.js";
import { go } from "../../parts/route.js";
import { Text } from "../../parts/text.js";
import { Time } from "../../parts/time.js";
import { callerOf } from "../audit/records.js";
import { operationOf } from "../audit/words.js";
import { Policy, Verdict } from "./policy.js";
import { missingRule, ruleText } from "./rule.js";
import { Facts, code, link, links, looksSecret, readRole, secretRefused } from "./shared.js";

const capabilities = ["update", "read", "list", "create", "delete", "sudo"];
const capabilityOf = (method) => ({ GET: "read", HEAD: "read", LIST: "list", DELETE: "delete" })[method] ?? "update";
const names = new Map([["accessor", "Accessor"], ["application", "Application"], ["policies", "Policy names"]]);
const callers = [["self", "My own token"], ["accessor", "A token, by its accessor"], ["application", "An application"],
  ["policies", "Policies"]];

/** Finds a request ID or a path in a URL, an error, or a curl command. Nothing else of the text is used. */
function questionIn(text) {
  const id = /(?:^|request[\w"': =-]{1,8}?)([0-9a-f]{8}-[0-9a-f-]{27})\b/i.exec(text);
  if (id) return { request_id: id[1].toLowerCase() };
  const path = (/(?:^|\/)v1\/([^\s"'?#]*)/.exec(text)?.[1] ??
    text.replace(/^[A-Z]+ |["'`]|[?#].*/g, "")).replace(/^\/+|[:,]$/g, "");
  const method = /[?&]list=true/.test(text) ? "LIST" : /(?:^|\s|-X)["']?(GET|LIST|POST|PUT|DELETE)\b/.exec(text)?.[1]
    ?? (/\bcurl /.test(text) && (/ (-d|--data|--json)/.test(text) ? "POST" : "GET"));
  return { path, ...(method && { capability: capabilityOf(method) }) };
}

function faultOf({ path, who, name }) {
  if (looksSecret(path) || looksSecret(name)) return `${secretRefused} “signet token lookup -” shows a token's accessor.`;
  if (!/^[\w.:@+*/-]+$/.test(path) || path.includes("://")) {
    return "No request ID or path was found. A path looks like transit/sign/release.";
  }
  if (who === "accessor" && !/^[A-Za-z0-9]{24}$/.test(name)) return "An accessor has 24 letters and digits.";
}

const causes = new Map(Object.entries({
  invalid_token: "The token was missing, unknown, expired, revoked, used up, or bound to another address. The caller must log in again.",
  invalid_credentials: "The login was denied. The caller may have been told less than the cause below.",
  application_blocked: "An operator had blocked the caller's application.",
  rate_limited: html`The caller was over a ${link("rate limit", { part: "limits" })}, and had to wait.`,
  unsupported_path: "No endpoint has this path.",
}));

export async function findRecord(request_id, signal) {
  for (let after, pages = 1; ; pages++) {
    const page = await readPage("search", { request_id, after }, signal);
    const record = page.records.map(({ line }) => JSON.parse(line))
      .find(({ type }) => ["request", "outcome", "intent"].includes(type));
    after = page.next;
    if (record || !after || pages === 20) return { ...page, record };
  }
}

export function Request({ record, nodes, incomplete, next }) {
  if (!record) {
    const silent = nodes.filter((node) => !node.answered).map((node) => ` Node ${node.node} did not respond.`).join("");
    return html`
      <${Notice} tone="warn">
        ${incomplete || next ? "This request was not found, but only a part of the logs was read."
          : "No node's log has this request."}
        <${Text} value=${silent} /> When many requests are denied, Signet only counts them. Check the path instead.
      <//>`;
  }
  const { outcome = "unknown", application, accessor, request_id } = record;
  return html`
    <p class="lead">
      ${outcome === "refused" ? html`Denied with ${code(record.code)}.`
        : html`This request was not denied. Its outcome is ${code(outcome)}.`}
    </p>
    <p>${record.code === "permission_denied" ? "The result above uses today's rules, which may have changed since."
      : record.code &&
        html`No policy rule denied it. ${causes.get(record.code) ??
          "The response had the details, and docs/errors.md explains the code."}`}</p>
    <${Facts} rows=${[
      ["Request", code(`${record.method} ${record.path}`)], ["Time", html`
        <${Time} value=${record.time} />`], ["From", record.remote],
      ["Token", accessor && link(callerOf(record), { accessor })], [
        "Application", application && link(application, { application }),
      ],
      ["Role", record.fields?.role ?? record.fields?.caller_role],
      ["Cause", record.fields?.cause ?? record.fields?.reason],
      ["Detail", record.fields?.detail],
      ["Audit", link("The whole record", { request_id }, "audit")],
    ]} />`;
}

/** Returns the question that repeats a record's request, if a policy denied it. */
export const deniedIn = (record, session) => record?.code === "permission_denied" && record.policies && {
  who: record.accessor === session.accessor ? "self" : "policies", name: record.policies.join(), path: record.path,
  capability: record.operation === "transit/keys/create" ? "create" : capabilityOf(record.method),
  // The record of a write doesn't say whether its object existed.
  create: !!operationOf(record).creates && record.operation.endsWith("/write"),
};

export function WhyDenied({ params, session, drafts }) {
  const { request_id, path = "", role } = params;
  const who = names.has(params.who) ? params.who : "self", name = who !== "self" && params.name || "";
  const asked = { who, name, path, capability: capabilities.includes(params.capability) ? params.capability : "update" };
  const [fault, setFault] = useState();
  const [round, setRound] = useState(0);
  const found = useLoad(request_id && ((signal) => findRecord(request_id, signal)), [request_id, round], { once: true });
  const record = found.data?.record;
  const question = !request_id ? path && { ...asked, role } : deniedIn(record, session);
  const filled = question || { ...asked, path: request_id ?? path };
  const [form, setForm] = useState(filled);
  useLayoutEffect(() => (setForm(filled), setFault()), [JSON.stringify(filled)]);

  const submit = (e) => {
    e.preventDefault();
    const next = { ...form, name: form.who === "self" ? "" : form.name.trim(), ...questionIn(form.path.trim()) };
    delete next.create; // only a record implies it
    const problem = !next.request_id && faultOf(next);
    setFault(problem);
    const kept = (text) => looksSecret(text) ? "" : text;
    setForm({ ...next, name: kept(next.name), path: kept(next.path) });
    if (problem) return;
    const target = next.request_id ? { request_id: next.request_id } : next;
    if (Object.entries(target)
      .every(([key, value]) => ({ ...asked, role, request_id })[key] === value)) setRound(round + 1);
    else go("access", target);
  };
  const field = (key) => ({ value: form[key], onChange: (value) => setForm((old) => ({ ...old, [key]: value })) });
  const head = html`
    <form class="access-form" onSubmit=${submit}>
      <${Field} label="Path or request ID" mono required data-search placeholder="transit/sign/release"
        ...${field("path")} />
      <${Field} label="Capability" options=${capabilities} ...${field("capability")} />
      <div class="access-pair">
        <${Field} label="Who" options=${callers} ...${field("who")} />
        ${form.who !== "self" && html`<${Field} label=${names.get(form.who)} mono required ...${field("name")} />`}
      </div>
      <${Button} type="submit" kind="primary">Check<//>
    </form>
    ${fault && html`<${Notice} tone="bad">${fault}<//>`}`;
  const request = request_id && !fault && html`<${Loaded} from=${found}>${(data) => html`<${Request} ...${data} />`}<//>`;
  return html`
    <${Section} title="Why was it denied?"
      tools=${html`<span class="small muted">Paste a request ID, a path, a URL, an error, or a curl command</span>`}>
      <${Answer} question=${!fault && question} request=${request} round=${round} session=${session} drafts=${drafts}>
        ${head}
      <//>
    <//>`;
}

// Neither a refusal nor its record says that sudo was needed. Without this list, such a request would seem allowed.
const sudoAlways = new RegExp("^(auth/token/(accessors|revoke-orphan)|jwt/(compromise|status)/.+|" +
  "sys/(audit(?!-log/|-tiles/).*|audit-log/(verify|receipt|acknowledge)|(leases/)?revoke-(prefix|force)/.+|quotas/.+|policies/(access|holders)|rotate/root/result|wrapping/owners.*|storage/raft/((standing-)?join-token.*|restored.*|tombstones)))/?$");
const sudoToWrite = new RegExp("^sys/(seal|rotate.*|migrate-seal|step-down|remount|auth/.+|deleted-mounts/.+|" +
  "storage/raft/(snapshot.*|autopilot/configuration|remove-peer|promote|demote))$");
export const needsSudo = (at, capability) => sudoAlways.test(at) || !["read", "list"].includes(capability) &&
  (sudoToWrite.test(at) || /\/keys\/[^/]+\/approval-rule(\/recover)?$/.test(at));

/** Returns the policies to check, and how sys/policies/check selects them. */
async function policiesOf({ who, name, role }, session, signal) {
  if (who === "self") return { policies: session.policies, select: {} };
  if (who === "accessor") {
    const token = await post("auth/token/lookup-accessor", { accessor: name }, signal)
      .catch(() => {}); // the check may be allowed without it
    return { policies: token?.policies, select: { accessor: name } };
  }
  const given = (list, more) => ({ policies: [...new Set(list)], select: { policies: [...new Set(list)] }, ...more });
  if (who === "policies") return given(name.toLowerCase().match(/[^\s,]+/g));
  const application = await get(path`identity/applications/${name}`, {}, signal), roles = application.roles ?? [];
  role = roles.includes(role) ? role : roles[0];
  const settings = role ? await readRole(role, signal) : {};
  const policies = [application.policies, settings.token_policies, !settings.token_no_default_policy && "default"];
  return given(policies.flat().filter(Boolean), { roles, role, blocked: application.state === "blocked" });
}

export async function checkAccess(question, session, signal) {
  const { capability } = question, caller = await policiesOf(question, session, signal);
  const at = capability === "list" ? question.path.replace(/\/?$/, "/") : question.path;
  const sudo = question.sudo || needsSudo(at, capability);
  const needed = [...new Set([question.create && "create", capability, sudo && "sudo"].filter(Boolean))];
  const body = { path: at, capabilities: needed, ...caller.select };
  const result = await post("sys/policies/check", body, signal).catch(async (error) => {
    if (error.code !== "permission_denied") throw error;
    const held = question.who === "self" &&
      (await post("sys/capabilities-self", { paths: [at] }, signal).catch(() => {}))?.capabilities;
    if (!held) {
      return {
        reason: "you may not ask: that needs update on sys/policies/check, and for other tokens also sudo there or read on each of their policies",
      };
    }
    const reason = `you have ${held.includes("deny") ? "no capability" : held.join(", ")} here. Seeing the deciding rule needs update on sys/policies/check`;
    return { allowed: needed.every((need) => held.includes(need)), capabilities: held, reason };
  });
  return { ...caller, body, result };
}

/** The rules that the answer names, the deciding one first. Near misses are named only in its hints. */
export function marksOf({ allowed, rule, others, hints }) {
  const mark = (policies, pattern, tone, label) => policies.split(",").map((policy) => ({ policy, pattern, tone, label }));
  return [
    rule ? mark(rule.policy, rule.path, allowed ? "good" : "bad", "decides") : [],
    others?.map((other) => mark(other.policy, other.path, "", "overridden")) ?? [],
    [...String(hints).matchAll(/(?:^|,)the rule "(.+?)" of the policy ([\w.-]+)/g)].map(([, pattern, policy]) =>
      mark(policy, pattern, "warn", "almost matches")),
  ].flat(2);
}

const verdicts = { true: "Allowed by policy", false: "Denied" };

function Answer({ question, request, round, session, drafts, children }) {
  const { data, error, reload } = useLoad(question && ((signal) => checkAccess(question, session, signal)),
    [question, round], { once: true });
  const [chosen, setChosen] = useState({});
  const { body, result, role, roles } = data ?? {}, marks = data ? marksOf(result) : [];
  const policies = data?.policies ?? [...new Set(marks.map((mark) => mark.policy))];
  const name = [
    chosen.path === body?.path && chosen.name, marks[0]?.policy, policies.find((one) => one !== "default"), policies[0],
  ]
    .find((one) => policies.includes(one));
  const rule = result?.allowed === false && missingRule(body, result);
  const flag = (option, values) => [values ?? []].flat().flatMap((value) => [option, value]);
  const flags = data && [
    ...flag("--capability", body.capabilities), ...flag("--accessor", body.accessor), ...flag("--policy", body.policies),
  ];
  return html`
    <div class="access-why">
      <div class="stack">
        ${children}
        <${Problem} error=${error} />
        ${data?.blocked && html`
          <${Notice} tone="bad">The application is blocked: its requests are denied, whatever the rules say.<//>`}
        ${data && html`
          <${Verdict} ...${result}
            title=${html`${verdicts[result.allowed] ??
              "Unknown"}: ${body.capabilities.join(" and ")} on ${code(body.path)}`} />
          ${result.allowed && !policies.includes("root") && html`
            <p>A request can need more: create for a new object, sudo for a destructive option, or response wrapping.</p>`}
          ${policies.length > 0 && html`
            <p class="small muted">Policies: ${links(policies, "policies")}.
              ${role && html` A login through the role <${Text} value=${role} /> gets these.`}
              ${roles?.map((other) =>
                other !== role && [" ", link(`Check ${other} instead.`, { ...question, role: other })])}</p>`}
          <${Command} text=${command`signet policy check ${flags} -- ${body.path}`} />`}
        ${request}
      </div>
      <div class="stack">
        ${!question ? html`<p class="muted">Check a path to see the policy here, with the deciding rule marked.</p>`
          : !data && !error && html`<p class="muted" aria-busy="true">Checking…</p>`}
        ${policies.length > 1 && html`
          <${Field} label="Policy" options=${policies} value=${name}
            onChange=${(one) => setChosen({ name: one, path: body.path })} />`}
        ${name && html`
          <${Policy} key=${name} name=${name} marks=${marks} check=${body} rule=${rule} drafts=${drafts}
            onSaved=${reload} />`}
        ${rule && html`
          <h3>The rule to add, or to ask an operator for</h3>
          <div class="row command">
            <pre class="spacer">${ruleText(rule)}</pre>
            <${CopyButton} kind="small" text=${ruleText(rule)}>Copy the rule<//>
          </div>
          ${result.rule?.path === body.path && result.rule.capabilities.includes("deny") && html`
            <p>The deny on the same path wins over it, and must be removed.</p>`}`}
      </div>
    </div>`;
}
