// The changes to one policy, role, or other object that grants access: #/audit?history=policy&name=ci.
// The kind "all" has every change, also to keys and the cluster: #/audit?history=all&time=90d.
import { Needs, Problem, command, useRights } from "../../parts/actions.js";
import { useAction } from "../../parts/api.js";
import { Button, Checkbox, CopyButton, Field, Notice } from "../../parts/controls.js";
import { Heading } from "../../parts/frame.js";
import { html, useEffect, useMemo, useState } from "../../parts/html.js";
import { Nothing } from "../../parts/layout.js";
import { Sentences, lacksOf, usePages } from "../../parts/pages.js";
import { go, href } from "../../parts/route.js";
import { Text } from "../../parts/text.js";
import { dateTime, now } from "../../parts/time.js";
import { Differences } from "./differences.js";
import { isSecret, periodForms, periodOf, secretRefusal } from "./question.js";
import { idOf } from "./records.js";
import { progressOf } from "./tallies.js";

/**
 * @typedef {object} Change See wire.AuditChange.
 * @property {string} time
 * @property {string} node
 * @property {string} action
 * @property {string} summary
 * @property {string} [caller]
 * @property {string} [address]
 * @property {boolean} [incomplete]
 * @property {string[]} [notes]
 * @property {Record<string, string>} [settings]
 * @property {import("./differences.js").Difference[]} differences
 *
 * @typedef {{ changes: Change[], nodes: { node: string, first_seq: number, oldest: string }[] }} Page
 */

// The kinds of object, each with its label and the form of its name.
const kinds = new Map([
  ["policy", ["Policy", "NAME"]],
  ["role", ["Role", "MOUNT/NAME"]],
  ["auth", ["Auth method", "MOUNT"]],
  ["auth-config", ["Auth method configuration", "MOUNT"]],
  ["application", ["Application", "NAME"]],
  ["client", ["OAuth client", "ISSUER/NAME"]],
  ["profile", ["Profile", "ISSUER/NAME"]],
  ["foreign-issuer", ["Foreign issuer", "NAME"]],
  ["approval-rule", ["Approval rule", "MOUNT/KEY"]],
  ["all", ["All changes", ""]],
]);

/** @param {{ kind: string, name: string, time: string, onSubmit: () => void }} props */
function ObjectForm(props) {
  const [kind, setKind] = useState(props.kind);
  const [name, setName] = useState(props.name);
  const [time, setTime] = useState(props.time);
  useEffect(() => {
    setKind(props.kind);
    setName(props.name);
    setTime(props.time);
  }, [props.kind, props.name, props.time]);

  const submit = useAction(() => {
    if (isSecret(name) || isSecret(time)) {
      setName("");
      setTime("");
      throw new Error(secretRefusal);
    }
    if (!periodOf(time.trim() || "all", now())) throw new Error(periodForms);

    const wanted = { history: kind, name: kind === "all" ? "" : name.trim(), time: time.trim() };
    const unchanged = kind === props.kind && wanted.name === props.name && wanted.time === props.time;
    if (unchanged) props.onSubmit();
    else go("audit", wanted);
  });

  return html`
    <form class="audit-object" onSubmit=${submit.run}>
      <${Field} label="Kind" options=${[...kinds].map(([id, [label]]) => [id, label])} value=${kind}
        onChange=${setKind} />
      ${kind !== "all" && html`
        <${Field} label="Name" required mono placeholder=${kinds.get(kind)?.[1]} value=${name} onChange=${setName} />`}
      <${Field} label="Period" placeholder="All time, or 90d" value=${time} onChange=${setTime} />
      <${Button} type="submit">Show history<//>
    </form>
    <${Problem} error=${submit.error} />`;
}

/**
 * Returns the `from` and `to` of a query, or nothing if the text isn't a period.
 * @param {string} time
 */
function rangeOf(time) {
  /** @type {{ from?: number, to?: number } | undefined} */
  const period = periodOf(time || "all", now());
  /** @param {number | undefined} moment */
  const format = (moment) => moment === undefined ? undefined : new Date(moment).toISOString();
  return period && { from: format(period.from), to: format(period.to) };
}

/** @param {{ kind: string, name: string, from?: string, to?: string }} query */
function commandOf({ kind, name, from, to }) {
  const object = name ? command`signet audit history ${kind} ${name}` : command`signet audit history ${kind}`;
  return object + (from ? ` --since ${from}` : "") + (to ? ` --until ${to}` : "");
}

/** @param {{ change: Change, full: boolean }} props */
function Entry({ change, full }) {
  const changed = new Set(change.differences.map((d) => d.setting));
  const unchanged = Object.entries(change.settings ?? {})
    .filter(([setting]) => full && !changed.has(setting))
    .map(([setting, value]) => ({ setting, before: value, after: value }));
  const list = [...change.differences, ...unchanged].sort((a, b) => a.setting < b.setting ? -1 : 1);
  const record = href("audit", { around: idOf(change), record: idOf(change) });

  return html`
    <li class="box pad stack">
      <div>
        <p><b><${Text} value=${change.caller ?? `Node ${change.node}`} /></b> <${Text} value=${change.summary} /></p>
        <p class="small muted">
          <a href=${record}>${dateTime(change.time)} UTC</a>
          ${change.address && html` from <${Text} value=${change.address} />`}
        </p>
      </div>
      <${Differences} list=${list} />
      ${change.notes?.map((note) => html`<p class="warn"><${Text} value=${note} /></p>`)}
    </li>`;
}

/** @param {{ kind: string, name: string, range: { from?: string, to?: string }, round: number }} props */
function Changes({ kind, name, range, round }) {
  const [full, setFull] = useState(false);
  const query = { kind, name, ...range };
  const answer = usePages("history", { ...query, limit: 100 }, round);
  /** @type {Page[]} */
  const pages = answer.pages;
  const changes = pages.flatMap((page) => page.changes);
  const missing = lacksOf(pages);
  const incomplete = changes.filter((change) => change.incomplete).length;
  if (incomplete > 0) missing.push(`The audit log lacks some or all settings for ${incomplete} of these changes.`);
  const pruned = (pages.at(-1)?.nodes ?? []).filter((n) => n.first_seq > 1)
    .map((n) => `Node ${n.node} keeps no records before ${dateTime(n.oldest)} UTC.`);
  const finished = !answer.busy && !answer.unread && !answer.error;

  return html`
    ${missing.length > 0 && html`
      <${Notice} tone="warn"><b>This history is incomplete.</b><${Sentences} list=${missing} /><//>`}
    ${pruned.length > 0 && html`<${Notice}><${Sentences} list=${pruned} /><//>`}
    ${changes.length > 0 && html`
      <${Checkbox} label="Include unchanged settings" value=${full} onChange=${setFull} />
      <ul class="audit-history stack" aria-label="Changes, newest first">
        ${changes.map((change) => html`<${Entry} key=${idOf(change)} change=${change} full=${full} />`)}
      </ul>`}
    <${Problem} error=${answer.error} />
    ${finished && kind === "all" && changes.length === 0 && html`
      <p class="muted">The search found no change in this period.</p>`}
    ${finished && kind !== "all" && changes.every((change) => change.action === "related") && html`
      <p class="muted">The search found no change to this object. Check its kind, its name, and the period.</p>`}
    ${answer.busy && html`<p class="muted" aria-busy="true">Searching… ${progressOf(answer)}</p>`}
    <p class="row">
      ${answer.unread && !answer.busy && html`
        <span class="muted">${progressOf(answer)}</span>
        <${Button} kind="small" onClick=${answer.more}>Find older changes<//>`}
      <${CopyButton} kind="small" text=${commandOf(query)}>Copy as command<//>
    </p>`;
}

/** @param {{ params: URLSearchParams }} props */
export function History({ params }) {
  const hasSecret = [...params.values()].some(isSecret);
  const kind = (!hasSecret && params.get("history")) || "policy";
  const name = (!hasSecret && params.get("name")) || "";
  const time = (!hasSecret && params.get("time")) || "";
  useEffect(() => {
    if (hasSecret) location.replace(href("audit", { history: kind }));
  }, [hasSecret]);

  const [round, setRound] = useState(0);
  const range = useMemo(() => rangeOf(time), [time, round]); // "90d" must mean the same on every page
  const isAsked = kind === "all" || name !== "";
  const lacks = useRights(["sys/audit/history"]);
  const denied = lacks("sys/audit/history", "read", "sudo");

  return html`
    <${Heading} title="History" crumb=${["Audit log", href("audit")]}
      about="See who changed an object and what it allowed, even if it has been deleted." />
    <${ObjectForm} kind=${kind} name=${name} time=${time} onSubmit=${() => setRound(round + 1)} />
    ${denied && html`<${Nothing} title="You don't have permission to read histories"><${Needs} lacks=${denied} /><//>`}
    ${!range && html`<${Notice} tone="warn">${periodForms}<//>`}
    ${isAsked && range && lacks.known && !denied && html`
      <${Changes} kind=${kind} name=${name} range=${range} round=${round} />`}`;
}
