// Reads the pages of an answer, and shows its records as sentences, as fields, and as a file.
import { Command, Problem } from "../../parts/actions.js";
import { request, useLoad } from "../../parts/api.js";
import { Box, Button, CopyButton, Dialog, Notice, Segments, Tag, download } from "../../parts/controls.js";
import { html, useEffect, useMemo, useRef, useState } from "../../parts/html.js";
import { Phrase, named, phrase } from "../../parts/phrase.js";
import { href } from "../../parts/route.js";
import { Text, count, number, visible } from "../../parts/text.js";
import { dateTime, timeOfDay } from "../../parts/time.js";
import { Pick, commandFor } from "./question.js";
import { alarmTexts } from "./trees.js";
import { deedOf, foundNothing, keyOf, operationOf } from "./words.js";

/** Reads one page. It waits its turn, because other tabs and abandoned requests share the token's limit. */
async function readPage(verb, query, signal) {
  for (let attempt = 1; ; attempt++) {
    try {
      const { data, warnings } = await request("GET", `sys/audit/${verb}`, { query, signal });
      return { ...data, warnings: warnings ?? [] };
    } catch (error) {
      if (error.status !== 429 || attempt > 4) throw error;
      await new Promise((resume) => setTimeout(resume, attempt * 1000));
    }
  }
}

const pagesAtOnce = 10; // each can take three seconds on every node, and is recorded there

/**
 * Reads an answer until it ends, has query.limit records, or took too many pages. Returns { pages, busy, error,
 * unread, more }. It never refreshes by itself: rows would move away under the reader. `round` starts over.
 */
export function usePages(verb, query, round) {
  const key = JSON.stringify([query, round]);
  const [state, setState] = useState({});
  const [wanted, setWanted] = useState(0);
  const current = state.key === key ? state : { pages: [], busy: !!query };
  useEffect(() => {
    if (!query) return setState({});
    const stop = new AbortController();
    let { pages } = current, found = 0;
    const show = (rest) => stop.signal.aborted || setState({ key, pages, ...rest });
    const read = async () => {
      for (let n = 0; n < pagesAtOnce; n++) {
        show({ busy: true });
        const page = await readPage(verb, { ...query, after: pages.at(-1)?.next }, stop.signal);
        pages = [...pages, page];
        found += page.records?.length ?? 0;
        if (!page.next || found >= query.limit) break;
      }
    };
    read().then(() => show(), (error) => show({ error }));
    return () => stop.abort();
  }, [key, wanted]);
  const unread = !!current.pages.at(-1)?.next;
  return { ...current, unread, more: () => unread && !current.busy && setWanted(wanted + 1) };
}

const reasons = new Map(Object.entries({
  sealed: "it is sealed. Unseal it",
  silent: "it is down, unreachable or too slow",
  too_old: "its release does not know this search. Finish the upgrade",
  removed: "it was removed from the cluster. Read its files, or exclude it",
  replaced: "its log began again meanwhile. Search again",
  audit_unavailable: "it cannot record the search. Check its disk",
}));

function gapText(node, { from, to, cause, earliest, latest, exact }) {
  const times = earliest && latest ? `, ${exact ? "" : "probably "}written from ${dateTime(earliest)} to ${dateTime(latest)} UTC` : "";
  return `Node ${node}: records ${number(from)} to ${number(to)} are ${cause}${times}. Look for them in a sink or a backup.`;
}

/** Returns one sentence for each thing that the pages lack. */
export const lacksOf = (pages) => [...new Set(pages.flatMap((page) => [
  ...page.nodes.flatMap((n) => [
    !n.answered && `Node ${n.node} did not answer: ${reasons.get(n.why) ?? "its search failed. See this node's server log"}.`,
    ...(n.gaps ?? []).map((gap) => gapText(n.node, gap)),
  ]),
  ...(page.caveats ?? []).map((text) => `${text[0].toUpperCase()}${text.slice(1)}.`),
  page.other && "There are too many groups, so some requests are in none. Choose a shorter period.",
  page.unpaired && "Some writes without an outcome are not counted. Choose a shorter period.",
]))].filter(Boolean);

export const Sentences = ({ list }) => html`
  <ul>${list.slice(0, 10).map((text) => html`<li><${Text} value=${text} /></li>`)}${list.length > 10 && html`<li>And ${list.length - 10} more.</li>`}</ul>`;

/** Returns the fields of a search result. A chunk gets the caller of its batch. */
function fieldsOf({ line, request }) {
  const { accessor, display_name, application, policies, remote } = JSON.parse(request ?? "{}");
  return { accessor, display_name, application, policies, remote, ...JSON.parse(line) };
}

// After an external login the display name says who it was, and many such callers share an application.
const isExternal = (r) => Object.keys(r.fields ?? {}).some((name) => name.startsWith("metadata."));
const callerOf = (r) => r.application && r.display_name && isExternal(r) ? `${r.display_name} (${r.application})` : r.application ?? r.display_name ?? r.accessor;

/** An empty list, which releases up to 0.5.0 recorded as refused. See Record.IsRefusedEmptyList in the server. */
const isEmptyList = (r) => r.code === "not_found" && r.operation && (r.method === "LIST" || r.operation.endsWith("/list")) && !r.fields?.role;

/** Returns { did, outcome, why }, such as "signed with web" and "ok". Only what happened is in the past tense. */
function sentenceOf(r) {
  if (isEmptyList(r)) return sentenceOf({ ...r, outcome: "ok", code: undefined });
  if (foundNothing(r)) return { did: phrase`asked to ${deedOf(r)}`, outcome: "ok", why: r.code };
  const more = r.fields ?? {};
  if (r.type === "chunk") {
    const codes = (r.hashes ?? []).flatMap((item) => item.code ?? []);
    const why = codes.length ? `${count(codes.length, "item")} refused: ${[...new Set(codes)].join(", ")}` : "";
    return { did: phrase`${count(r.hashes?.length ?? 0, "item")} of a batch for ${keyOf(r)}`, outcome: why ? "refused" : "items", why };
  }
  if (r.type === "summary") return { did: phrase`${count(r.count ?? 0, "request")}, only counted, as ${named(r.operation)}`, outcome: r.outcome };
  const deed = deedOf(r), done = ["ok", "withheld"].includes(r.outcome);
  if (!deed) return { did: phrase`recorded ${named(r.operation)}`, outcome: r.outcome ?? r.type, why: r.code };

  // The request succeeded, but "ok" would read as if the JWT had been accepted.
  const rejected = r.outcome === "ok" && operationOf(r).verifies &&
    (more.reason === "bad_proof" ? "bad_proof: the token and the DPoP proof do not go together" : more.reason);
  const leaked = r.operation === "jwt/status" && more.origin === "never_issued" && "never issued here";
  const did = more.dry_run ? phrase`made a dry run to ${deed}` : done && !rejected ? deedOf(r, true) : phrase`asked to ${deed}`;
  return {
    did: r.items ? phrase`${did}, ${count(r.items, "item")}` : did,
    outcome: rejected ? "rejected" : r.outcome ?? r.type, why: rejected || leaked || [r.code, ...r.code === "invalid_credentials" ? [more.cause, more.detail] : []].filter(Boolean).join(": "),
  };
}

export const idOf = (record) => `${record.node}:${record.seq}`;
export const recordsOf = (answer) => answer.pages.flatMap((page) => page.records ?? []);

const tones = { refused: "warn", rejected: "warn", withheld: "warn", unknown: "warn", failed: "bad" };
const Outcome = ({ value }) => tones[value] ? html`<${Tag} tone=${tones[value]}>${value}<//>` : value;
const Caller = ({ r }) => callerOf(r) ? html`<b><${Text} value=${callerOf(r)} fold=${60} /></b>`
  : html`<span class="muted">${r.type === "node" && !r.remote ? "the node" : "no caller"}</span>`;
const maxRows = 2000;

/** With `fold`, the intent of a write is left out if its outcome is listed, as the counts do. */
export function Records({ title, tools, answer, open, linkTo, fold, empty, children }) {
  const rows = useMemo(() => {
    const all = recordsOf(answer).map((record) => ({ record, r: fieldsOf(record) }));
    const writeOf = ({ r }) => `${r.node} ${r.request_id} ${r.proposal}`;
    const ended = new Set(all.filter(({ r }) => fold && r.type === "outcome").map(writeOf));
    return all.filter((row) => row.r.type !== "intent" || !ended.has(writeOf(row)));
  }, [answer.pages]);
  const follow = (e) => !e.target.closest("a, button") && getSelection().isCollapsed && e.currentTarget.querySelector("a").click();
  return html`
    <${Box} title=${title} tools=${tools} class="audit-records">
      ${children}
      ${rows.length > 0 && html`
        <table class="cards">
          <thead><tr><th>Time, UTC</th><th>Node</th><th>Who</th><th>Did what</th><th>Outcome</th></tr></thead>
          <tbody>
            ${rows.map(({ record, r }) => {
              const { did, outcome, why } = sentenceOf(r), id = idOf(record);
              return html`
                <tr key=${id} class=${id === open ? "open" : ""} onClick=${follow}>
                  <td><a class="mono nowrap" data-row href=${linkTo(id)} aria-current=${id === open || undefined}><span>${dateTime(r.time).slice(0, -9)}</span> ${timeOfDay(r.time)}${r.time.slice(19, 23)}</a></td>
                  <td data-label="node"><${Text} value=${r.node} /></td>
                  <td><${Caller} r=${r} /></td>
                  <td class="full"><${Phrase} value=${did} /><p class="warn"><${Text} value=${why} /></p></td>
                  <td><${Outcome} value=${outcome} /></td>
                </tr>`;
            })}
          </tbody>
        </table>`}
      <div class="pad stack">
        <${Problem} error=${answer.error} />
        ${answer.unread ? html`
          <p class="row">
            <span class="muted">${count(rows.length, "row")} so far. Older records are not read yet.</span>
            ${rows.length < maxRows ? html`<${Button} kind="small" aria-disabled=${answer.busy} onClick=${answer.more}>Read older records<//>`
              : "Narrow the search, or save it."}
          </p>` : !answer.busy && !answer.error && html`<p class="muted">${rows.length ? `${count(rows.length, "row")}.` : empty}</p>`}
        ${answer.busy && html`<p class="muted" aria-busy="true">Searching…</p>`}
      </div>
    <//>`;
}

// Field → the filter that selects its value. Other texts are found as text.
const filterOf = new Map(Object.entries({
  display_name: "who", remote: "address", issuer: "key",
  ...Object.fromEntries("node type request_id operation accessor application key kid key_version jti outcome code".split(" ").map((name) => [name, name])),
}));

/** Returns a record's values as [label, value, filter]. */
function valuesOf(value, label = "") {
  if (typeof value === "object") {
    return Object.entries(value).flatMap(([name, inner]) => valuesOf(inner, label === "policies" ? label : label ? `${label}.${name}` : name));
  }
  const filter = /^hmac-sha256:/.test(value) ? "hash" : filterOf.get(label.replace(/^hashes\.\d+\./, "")) ?? (typeof value === "string" && "text");
  return value === undefined ? [] : [[label, String(value), value !== "" && String(value).length < 200 && filter]];
}

/** Takes the focus when it opens. Esc, j and k return it to the record's row. */
export function Detail({ record, aroundLink, onPick, onClose, children }) {
  const [view, setView] = useState("fields");
  const element = useRef();
  useEffect(() => element.current.focus(), [idOf(record)]);
  const toRow = () => (document.querySelector("[data-row][aria-current]") ?? document.querySelector("main")).focus();
  const close = () => (toRow(), onClose());
  const r = fieldsOf(record), { did, outcome, why } = sentenceOf(r), { seq, time, ...rest } = r;
  return html`
    <div ref=${element} class="audit-detail" tabindex="-1" onKeyDown=${(e) => e.key === "Escape" ? close() : ["j", "k"].includes(e.key) && toRow()}>
      <${Box} title=${html`Record ${number(seq)} of node <${Text} value=${r.node} />`} tools=${html`<${Button} kind="small" shortcut="Esc" onClick=${close}>Close<//>`}>
        <div class="pad stack">
          <p><${Caller} r=${r} /> <${Phrase} value=${did} />: <${Outcome} value=${outcome} /> <${Text} value=${why} /></p>
          ${r.operation === "alarm/raised" && alarmTexts.has(r.fields?.alarm) && html`<p>${alarmTexts.get(r.fields.alarm)}</p>`}
          <p class="mono">${time.replace("T", " ").replace("Z", " UTC")}</p>
          ${children}
          <div class="row">
            <a class="button small" href=${aroundLink}>Around it</a>
            ${r.outcome === "refused" && !isEmptyList(r) && !foundNothing(r) && r.request_id && html`<a href=${href("access", { request_id: r.request_id })}>Why was it denied?</a>`}
            <span class="spacer" /><${Segments} label="View" options=${{ fields: "Fields", json: "JSON" }} value=${view} onChange=${setView} />
          </div>
          ${view === "json" ? html`<pre><${Text} value=${record.line} /></pre><${CopyButton} text=${record.line} />` : html`
            <dl class="facts">
              ${valuesOf(rest).map(([label, value, filter]) => html`
                <dt>${label.split(/(?<=\.)/).map((piece) => html`<${Text} value=${piece} /><wbr />`)}</dt>
                <dd><code><${Text} value=${value} /></code>${filter && html`<${Pick} name=${filter} value=${value} onPick=${onPick} />`}</dd>`)}
            </dl>`}
        </div>
      <//>
    </div>`;
}

const maxRecords = 50_000;

const columns = `time node seq type request_id operation method path accessor display_name application policies remote key kid key_version alg
  issuer profile jti claims outcome code detail duration_us input output items chunk hashes proposal count late fields truncated`.split(/\s+/);

/** Text with a control character is quoted and escaped. An apostrophe keeps a spreadsheet from starting a formula. */
function cellOf(value = "") {
  let text = typeof value === "string" ? value : JSON.stringify(value);
  if (visible(text) !== text) text = visible(JSON.stringify(text));
  text = text.replace(/(^|;)([ "]*[-=+@＝＋－＠])/g, "$1'$2");
  return /[",]|^ /.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}

const rowOf = (r) => columns.map((name) => cellOf(r[name])).join(",");

async function save(format, query, signal, onProgress) {
  const parts = format === "CSV" ? [columns.join(",") + "\n"] : [], lacks = new Set();
  let saved = 0, after;
  do {
    const page = await readPage("search", { ...query, after, limit: Math.min(1000, maxRecords - saved) }, signal);
    const records = page.records ?? [];
    parts.push(new Blob(records.map((record) => (format === "CSV" ? rowOf(fieldsOf(record)) : record.line) + "\n")));
    for (const text of lacksOf([page])) lacks.add(text);
    onProgress(saved += records.length);
    after = page.next;
  } while (after && saved < maxRecords);
  if (after) lacks.add(`The file has only the newest ${number(maxRecords)} records. The command has no limit.`);
  // The name goes along with the file, and this dialog does not.
  const name = `audit${lacks.size ? "-incomplete" : ""}.${format.toLowerCase()}`;
  download(name, parts);
  return { name, lacks: [...lacks] };
}

export function Save({ format, query, onClose }) {
  const [saved, setSaved] = useState(0);
  const { data, error } = useLoad((signal) => save(format, query, signal, setSaved), [], { once: true });
  return html`
    <${Dialog} title="Save as ${format}" onClose=${onClose}>
      <p>The file gets all records of this search, newest first, up to ${number(maxRecords)}.</p>
      ${error ? html`<p>Nothing was saved.</p><${Problem} error=${error} />` : !data ? html`<p aria-busy="true">Read ${count(saved, "record")} so far…</p>` : html`
        <${Notice} tone=${data.lacks.length ? "warn" : "good"}><b>Saved ${count(saved, "record")} as ${data.name}.</b><${Sentences} list=${data.lacks} /><//>`}
      <${Command} text=${commandFor("search", { ...query, output: format === "CSV" ? "csv" : "json" })} />
    <//>`;
}
