// The changes to one policy, role, or other object that grants access: #/audit?history=policy&name=ci.
import { Needs, Problem, command, useRights } from "../../parts/actions.js";
import { useAction } from "../../parts/api.js";
import { Button, Checkbox, CopyButton, Field, Notice } from "../../parts/controls.js";
import { Heading } from "../../parts/frame.js";
import { html, useEffect, useState } from "../../parts/html.js";
import { Nothing } from "../../parts/layout.js";
import { Sentences, lacksOf, usePages } from "../../parts/pages.js";
import { go, href } from "../../parts/route.js";
import { Text } from "../../parts/text.js";
import { dateTime } from "../../parts/time.js";
import { Differences } from "./differences.js";
import { isSecret, secretRefusal } from "./question.js";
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
  ["approval-rule", ["Approval rule", "MOUNT/KEY"]],
]);

/** @param {{ kind: string, name: string, onSubmit: () => void }} props */
function ObjectForm(props) {
  const [kind, setKind] = useState(props.kind);
  const [name, setName] = useState(props.name);
  useEffect(() => {
    setKind(props.kind);
    setName(props.name);
  }, [props.kind, props.name]);

  const submit = useAction(() => {
    if (isSecret(name)) {
      setName("");
      throw new Error(secretRefusal);
    }
    if (kind === props.kind && name.trim() === props.name) props.onSubmit();
    else go("audit", { history: kind, name: name.trim() });
  });

  return html`
    <form class="audit-object" onSubmit=${submit.run}>
      <${Field} label="Kind" options=${[...kinds].map(([id, [label]]) => [id, label])} value=${kind}
        onChange=${setKind} />
      <${Field} label="Name" required mono placeholder=${kinds.get(kind)?.[1]} value=${name} onChange=${setName} />
      <${Button} type="submit">Show history<//>
    </form>
    <${Problem} error=${submit.error} />`;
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

/** @param {{ kind: string, name: string, round: number }} props */
function Changes({ kind, name, round }) {
  const [full, setFull] = useState(false);
  const answer = usePages("history", { kind, name, limit: 100 }, round);
  /** @type {Page[]} */
  const pages = answer.pages;
  const changes = pages.flatMap((page) => page.changes);
  const missing = lacksOf(pages);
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
    ${finished && changes.every((change) => change.action === "related") && html`
      <p class="muted">The search found no change to this object. Check its kind and name.</p>`}
    ${answer.busy && html`<p class="muted" aria-busy="true">Searching… ${progressOf(answer)}</p>`}
    <p class="row">
      ${answer.unread && !answer.busy && html`
        <span class="muted">${progressOf(answer)}</span>
        <${Button} kind="small" onClick=${answer.more}>Find older changes<//>`}
      <${CopyButton} kind="small" text=${command`signet audit history ${kind} ${name}`}>Copy as command<//>
    </p>`;
}

/** @param {{ params: URLSearchParams }} props */
export function History({ params }) {
  const hasSecret = [...params.values()].some(isSecret);
  const kind = (!hasSecret && params.get("history")) || "policy";
  const name = (!hasSecret && params.get("name")) || "";
  useEffect(() => {
    if (hasSecret) location.replace(href("audit", { history: kind }));
  }, [hasSecret]);

  const [round, setRound] = useState(0);
  const lacks = useRights(["sys/audit/history"]);
  const denied = lacks("sys/audit/history", "read", "sudo");

  return html`
    <${Heading} title="History" crumb=${["Audit log", href("audit")]}
      about="See who changed an object and what it allowed, even if it has been deleted." />
    <${ObjectForm} kind=${kind} name=${name} onSubmit=${() => setRound(round + 1)} />
    ${denied && html`<${Nothing} title="You don't have permission to read histories"><${Needs} lacks=${denied} /><//>`}
    ${name && lacks.known && !denied && html`<${Changes} kind=${kind} name=${name} round=${round} />`}`;
}
