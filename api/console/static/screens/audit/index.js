// The screen Audit. It counts the answer to a question, by time and by caller, and puts the parts together.
import { Action, Problem, useRights } from "../../parts/actions.js";
import { Button, CopyButton, Notice, Segments, Tag } from "../../parts/controls.js";
import { Heading } from "../../parts/frame.js";
import { html, useEffect, useMemo, useRef, useState } from "../../parts/html.js";
import { Phrase, named } from "../../parts/phrase.js";
import { go, href } from "../../parts/route.js";
import { Text, count, number } from "../../parts/text.js";
import { dateTime, duration, now } from "../../parts/time.js";
import { Logs } from "./logs.js";
import { Pick, Search, chipsOf, commandFor, isSecret, periodForms, periodOf, periodText, queryFor, questionOf, secretRefusal, timeOf, withFilter } from "./question.js";
import { Proof } from "./receipt.js";
import { Detail, Records, Save, Sentences, idOf, lacksOf, recordsOf, usePages } from "./records.js";
import { logPaths, useLogs } from "./trees.js";

const outcomes = { ok: "ok", refused: "refused", failed: "failed or unknown" };
const emptyTally = () => ({ ok: 0, refused: 0, failed: 0, all: 0 });
const totalOf = (tallies) => tallies.reduce((sum, t) => Object.fromEntries(Object.entries(sum).map(([name, n]) => [name, n + t[name]])), emptyTally());
const outcomesIn = (t) => Object.keys(outcomes).filter((o) => t[o]);
const describe = (t) => outcomesIn(t).map((o) => `${number(t[o])} ${outcomes[o]}`).join(", ") || "no requests";

/** Adds up the pages of a count whose last field is the outcome. Returns a Map from keyOf(group) to tallies. */
function talliesOf(pages, keyOf) {
  const tallies = new Map();
  for (const group of pages.flatMap((page) => page.groups ?? [])) {
    const key = keyOf(group), outcome = group.values.at(-1);
    if (!tallies.has(key)) tallies.set(key, emptyTally());
    tallies.get(key)[outcome === "ok" || outcome === "refused" ? outcome : "failed"] += group.requests;
    tallies.get(key).all += group.requests;
  }
  return tallies;
}

const day = 86400, steps = [1, 5, 15, 60, 300, 900, 3600, 6 * 3600, day, 7 * day, 28 * day, 364 * day];
const yearOne = Date.parse("0001-01-01T00:00Z"); // the server counts its buckets from here

/** Returns the width of a bar, in seconds. */
const stepFor = (from, to) => steps.find((step) => to - from <= step * 120_000) ?? steps.at(-1);

/** Says that a count is not whole yet. */
const Progress = ({ answer }) => html`
  <${Problem} error=${answer.error} />
  ${answer.busy ? html`<p class="small muted" aria-busy="true">Counting…</p>` : answer.unread && html`
    <p class="row small warn">The newer part of the period is not counted yet. <${Button} kind="small" onClick=${answer.more}>Continue counting<//></p>`}`;

/** It stays mounted while it loads, so that it keeps the focus when Enter narrows the period. */
function Chart({ answer, period, from, to, step, onNarrow }) {
  const width = step * 1000, first = from - (from - yearOne) % width;
  const length = Math.max(1, Math.ceil((to - first) / width));
  const tallies = talliesOf(answer.pages, (g) => Math.min(length - 1, (Date.parse(g.start) - first) / width)); // another node's clock may be ahead
  const bars = Array.from({ length }, (_, i) => tallies.get(i) ?? emptyTally());
  const total = totalOf(bars), scale = 100 / Math.max(1, ...bars.map((bar) => bar.all));

  const [selection, select] = useState();
  const dragging = useRef(false);
  useEffect(() => select(), [from, to]);
  const clamp = (i) => Math.max(0, Math.min(length - 1, i));
  const [anchor, cursor] = (selection ?? [length, length]).map(clamp), low = Math.min(anchor, cursor), high = Math.max(anchor, cursor) + 1;
  const textOf = (a, b) => periodText(Math.max(first + a * width, period.from ?? 0), Math.min(first + b * width, period.to ?? Infinity));
  const selected = `${textOf(low, high)} UTC: ${describe(totalOf(bars.slice(low, high)))}`;
  const onKeyDown = (e) => {
    const target = { ArrowLeft: cursor - 1, ArrowRight: cursor + 1, Home: 0, End: length }[e.key];
    if (target !== undefined && !e.altKey) e.preventDefault(), select([e.shiftKey ? anchor : clamp(target), clamp(target)]);
    if (e.key === "Enter") onNarrow(textOf(low, high));
  };
  const barAt = (e) => {
    const box = e.currentTarget.getBoundingClientRect();
    return clamp(Math.floor((e.clientX - box.left) / box.width * length));
  };
  const pointer = {
    onPointerDown: (e) => e.button || (dragging.current = true, e.currentTarget.setPointerCapture(e.pointerId), select([barAt(e), barAt(e)])),
    onPointerMove: (e) => select([dragging.current ? anchor : barAt(e), barAt(e)]),
    onPointerUp: (e) => dragging.current && (dragging.current = false, onNarrow(textOf(Math.min(anchor, barAt(e)), Math.max(anchor, barAt(e)) + 1))),
    onPointerLeave: () => (dragging.current = false, select()),
  };
  const rects = (bar, x) => {
    let y = 100;
    return outcomesIn(bar).map((o) => {
      const height = Math.max(2, bar[o] * scale * 0.94); // a single failure stays visible
      return html`<rect class=${o} x=${x + 0.1} width="0.8" y=${y -= height} height=${height} />`;
    });
  };
  return html`
    <div class="audit-chart pad stack">
      <div class="row small">
        <h2>Requests per ${duration(step).replace(/^1 /, "")}</h2>
        ${outcomesIn(total).map((o) => html`<span><i class="swatch ${o}" />${number(total[o])} ${outcomes[o]}</span>`)}
      </div>
      <div>
        <div class="bars" tabindex="0" role="slider" aria-label="Requests by time" aria-valuemin="0" aria-valuemax=${length - 1} aria-valuenow=${cursor}
          aria-valuetext=${selected} onKeyDown=${onKeyDown} onFocus=${() => select((old) => old ?? [cursor, cursor])} onBlur=${() => select()} ...${pointer}>
          <svg viewBox="0 0 ${length} 100" preserveAspectRatio="none" aria-hidden="true">
            ${bars.map(rects)}${selection && html`<rect class="selected" x=${low} width=${high - low} y="1" height="98" />`}
          </svg>
        </div>
        <p class="row small muted">${dateTime(from)}<span class="spacer number">${dateTime(to)}</span></p>
      </div>
      <p class="small ${selection ? "" : "muted"}">${selection ? selected : "Drag to narrow the period. Or: arrows move, Shift extends, Enter narrows."}</p>
      <${Progress} answer=${answer} />
    </div>`;
}

const groupings = { who: "Caller", accessor: "Token", address: "Address", key: "Key", operation: "Operation", code: "Code" };

function Ranking({ answer, tallies, by, onBy, onPick }) {
  const [most, setMost] = useState(6);
  const rows = [...tallies].sort(([, a], [, b]) => b.all - a.all);
  return html`
    <div class="audit-ranking pad stack">
      <div class="row">
        <h2>By</h2><${Segments} label="Count by" options=${groupings} value=${by} onChange=${onBy} />
      </div>
      <ul>
        ${rows.slice(0, most).map(([value, t]) => html`
          <li>
            <span>${value ? html`<${Text} value=${value} fold=${60} />` : html`<span class="muted">no ${groupings[by].toLowerCase()}</span>`}</span>
            <span class="bar">${outcomesIn(t).map((o) => html`<i class="swatch ${o}" style=${{ width: `${t[o] / rows[0][1].all * 100}%` }} />`)}</span>
            <span>${describe(t)}</span>${value && html`<${Pick} name=${by} value=${value} onPick=${onPick} />`}
          </li>`)}
      </ul>
      ${rows.length > most && html`<button type="button" class="link" onClick=${() => setMost(most + 100)}>Show more of these ${count(rows.length, "value")}</button>`}
      ${by === "who" && rows.length > 0 && html`<p class="small muted">A caller is an application, or else a token's display name, which several tokens can share. A check that rejected a JWT counts as ok.</p>`}
      <${Progress} answer=${answer} />
    </div>`;
}

/** Answers in one sentence. It claims no total and no absence unless everything was counted. */
function Answer({ q, by, period, answer, tallies }) {
  if (!answer.pages.length) return null;
  const partial = answer.unread || answer.pages.some((page) => page.incomplete);
  const requests = answer.pages.reduce((sum, page) => sum + page.total.requests, 0);
  const callers = by === "who" ? [...tallies].filter(([name]) => name).map(([, tally]) => tally) : [];
  const users = callers.filter((t) => t.ok).length, others = callers.length - users;
  const atLeast = partial ? "At least " : "", where = partial ? ", in the records that could be read" : "";
  // A use without a caller, such as a public OAuth client's, must not read as "nobody".
  if (q.kind === "use" && q.key && by === "who" && chipsOf(q).length === 2 && (users || !tallies.get("")?.ok)) {
    return html`
      <p class="lead">
        ${users ? atLeast + count(users, "caller") : "Nobody"} used <${Phrase} value=${named(q.key)} /> ${period.words}${users ? "" : where}.
        ${others > 0 && ` ${count(others, users ? "other" : "caller")} tried without success.`}
      </p>`;
  }
  return html`
    <p class="lead">
      ${requests ? `${atLeast}${count(requests, "request")} ${period.words}${callers.length ? `, with ${count(callers.length, "known caller")}` : ""}.`
        : `No request matches ${period.words}${where}.`}
    </p>`;
}

/** Returns the query for the records at most `reach` away from "node:seq", without filters. */
function near(id, reach) {
  const [, node, seq] = /^(.+):([1-9]\d{0,14})$/.exec(id) ?? [];
  return node && { node, from_seq: Math.max(1, seq - reach), to_seq: Number(seq) + reach, limit: 100 };
}

function Coverage({ pages }) {
  const nodes = pages.flatMap((page) => page.nodes), countOf = (list) => new Set(list.map((n) => n.node)).size;
  const asked = countOf(nodes), missing = countOf(nodes.filter((n) => !n.answered));
  return asked > 0 && html`<${Tag} tone=${missing ? "warn" : ""}>${asked - missing} of ${count(asked, "node")} answered<//>`;
}

export default function Audit({ params, node }) {
  const q = questionOf(params), time = timeOf(q), by = Object.hasOwn(groupings, q.by) ? q.by : "who";
  const [round, setRound] = useState(0);
  const [format, setFormat] = useState("");
  const [unfolded, setUnfolded] = useState(false); // a narrow screen begins with the records
  const lacks = useRights(["sys/audit/search", "sys/audit-hash", ...Object.values(logPaths)]);
  const logs = useLogs(node, lacks);
  const hasSecret = [...params.values()].some(isSecret);
  useEffect(() => void (hasSecret && go("audit", q, { replace: true })), [hasSecret]);

  // The moment is fixed for each question, because its later pages must repeat its times.
  const moment = useMemo(now, [JSON.stringify(chipsOf(q)), time, q.reads, round]);
  const period = periodOf(time, moment), query = period && queryFor(q, period);
  const found = usePages("search", query && { ...query, limit: 100 }, moment);
  const ranked = usePages("count", query && { ...query, by: `${by},outcome` }, moment);
  const earliest = ranked.busy ? Infinity : Math.min(...ranked.pages.map((page) => Date.parse(page.total.first) || Infinity));
  const to = period?.to ?? moment, from = period?.from ?? Math.min(earliest, to - 60_000), step = stepFor(from, to);
  const timed = usePages("count", query && (period.from || earliest < Infinity) && { ...query, by: "outcome", every: `${step}s` }, moment);
  const around = usePages("search", near(q.around, 20), round), listed = near(q.around, 0) ? around : found;
  const inList = [...recordsOf(found), ...recordsOf(around)].find((record) => idOf(record) === q.record);
  const single = usePages("search", !inList && !listed.busy && near(q.record, 0), round), record = inList ?? recordsOf(single)[0];

  const link = (change) => href("audit", { ...q, ...change });
  const ask = (next) => {
    if (Object.values(next).flat().some((value) => isSecret(value ?? ""))) throw new Error(secretRefusal);
    const target = { ...next, record: "", around: "" };
    if (href("audit", target) === href("audit", q)) setRound(round + 1);
    else go("audit", target);
  };
  const onPick = (...filter) => (ask(withFilter({ ...q, time }, ...filter)), document.querySelector("main").focus());

  const pages = [...found.pages, ...ranked.pages, ...timed.pages], tallies = talliesOf(ranked.pages, (group) => group.values[0]);
  const missing = lacksOf([...pages, ...around.pages, ...single.pages]);
  const notes = [...new Set(pages.flatMap((page) => [
    ...page.warnings.map((text) => `Note: ${text}.`),
    ...page.nodes.filter((n) => n.first_seq > 1 && !period.from).map((n) => `Node ${n.node} keeps no records before ${dateTime(n.oldest)} UTC.`),
  ]))];
  const refusal = !found.pages.length && [400, 403].includes(found.error?.status) && found.error; // the counts would only repeat it
  const empty = `No record matches${found.pages.some((page) => page.incomplete) ? " in the logs that could be read" : ""}. Names must match exactly. `
    + `Try a longer period${query?.skip_reads ? ", include successful reads," : ""} or remove a filter.`;
  const shared = { answer: listed, open: q.record, linkTo: (id) => link({ record: id }) };
  return html`
    <${Heading} title="Audit">
      <${Coverage} pages=${pages} />
      <span class="spacer" />
      ${["CSV", "JSONL"].map((name) => html`
        <span class=${unfolded ? "" : "wide-only"}>
          <${Action} lacks=${name === "JSONL" && lacks("sys/audit/search", "read", "sudo")}
            disabled=${!query || !!refusal} onClick=${() => setFormat(name)}>Save as ${name}<//>
        </span>`)}
    <//>
    <${Logs} folded source=${logs} node=${node} lacks=${lacks} />
    <${Search} q=${q} ask=${ask} lacks=${lacks} unfolded=${unfolded} onUnfold=${setUnfolded} />
    ${!query ? html`<${Notice} tone="bad">This is no period. ${periodForms}<//>` : refusal ? html`
      ${refusal.status === 403 && html`<p class="lead">Your token may not search the audit log. It needs read and sudo on sys/audit/*.</p>`}
      <${Problem} error=${refusal} />` : html`
      <div role="status">
        <${Answer} q=${q} by=${by} period=${period} answer=${ranked} tallies=${tallies} />
        <p class="small muted">
          ${period.from ? `From ${dateTime(period.from)}` : "From the oldest record"} to ${dateTime(to)} UTC.
          ${query.skip_reads && " Successful reads, such as the console's own, are left out."}
        </p>
      </div>
      ${missing.length > 0 && html`<${Notice} tone="warn"><b>This answer is incomplete.</b><${Sentences} list=${missing} /><//>`}
      ${notes.length > 0 && html`<${Notice}><${Sentences} list=${notes} /><//>`}
      <section key="counts" class="box audit-counts ${unfolded ? "" : "wide-only"}" aria-label="Counts">
        <${Chart} answer=${timed} period=${period} from=${from} to=${to} step=${step} onNarrow=${(text) => ask({ ...q, time: text })} />
        <${Ranking} answer=${ranked} tallies=${tallies} by=${by} onBy=${(name) => location.replace(link({ by: name }))} onPick=${onPick} />
      </section>
      <div class=${record ? "columns" : "column"}>
        ${listed === around ? html`
          <${Records} key="around" ...${shared} title=${html`Around <${Text} value=${q.around} />`} empty="The node has no such records."
            tools=${html`<a href=${link({ around: "" })}>Back to the search</a>`}>
            <p class="pad muted">Up to 20 records before and after it on that node, without filters, newest first.</p>
          <//>` : html`
          <${Records} ...${shared} title="Records, newest first" fold empty=${empty}
            tools=${html`<${CopyButton} kind="small" text=${commandFor("search", query)}>Copy as command<//>`} />`}
        ${record ? html`
          <${Detail} record=${record} aroundLink=${link({ around: q.record })} onPick=${onPick} onClose=${() => go("audit", { ...q, record: "" })}>
            <${Proof} key=${q.record} record=${record} logs=${logs} health=${node.data} lacks=${lacks} />
          <//>` : html`<${Problem} error=${single.error} />`}
      </div>`}
    ${format && html`<${Save} format=${format} query=${query} onClose=${() => setFormat("")} />`}`;
}
