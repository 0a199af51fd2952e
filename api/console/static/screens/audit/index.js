// The screen Audit. It counts the answer to a question, by time and by caller, and puts the parts together.
import { Needs, Problem, useRights } from "../../parts/actions.js";
import { Button, Checkbox, CopyButton, Notice, Tag } from "../../parts/controls.js";
import { Heading } from "../../parts/frame.js";
import { html, useEffect, useMemo, useState } from "../../parts/html.js";
import { Choice, Nothing } from "../../parts/layout.js";
import { Menu } from "../../parts/menu.js";
import { Sentences, lacksOf, usePages } from "../../parts/pages.js";
import { go, href } from "../../parts/route.js";
import { Text, count } from "../../parts/text.js";
import { dateTime, now } from "../../parts/time.js";
import { Chart, stepFor } from "./chart.js";
import { Detail } from "./detail.js";
import { Save } from "./export.js";
import { History } from "./history.js";
import { Logs } from "./logs.js";
import { chipsOf, commandFor, isSecret, periodForms, periodOf, queryFor, questionOf, secretRefusal, timeOf, withFilter } from "./question.js";
import { Answer, Ranking, groupings } from "./ranking.js";
import { Proof } from "./receipt.js";
import { Records, idOf, recordsOf } from "./records.js";
import { Search } from "./search.js";
import { talliesOf } from "./tallies.js";
import { integrityOf, logPaths, openFindings, useLogs } from "./trees.js";

/** Returns the query for the records at most `reach` away from "node:seq", without filters. */
function near(id, reach) {
  const [, node, seq] = /^(.+):([1-9]\d{0,14})$/.exec(id) ?? [];
  return node && { node, from_seq: Math.max(1, seq - reach), to_seq: Number(seq) + reach, limit: 100 };
}

function Coverage({ pages }) {
  const nodes = pages.flatMap((page) => page.nodes), countOf = (list) => new Set(list.map((n) => n.node)).size;
  const asked = countOf(nodes), missing = countOf(nodes.filter((n) => !n.answered));
  return asked > 0 &&
    html` <span class=${missing ? "warn" : ""}>${asked - missing} of ${count(asked, "node")} responded.</span>`;
}

export default function Audit(props) {
  return html`<${props.params.has("history") ? History : Explorer} ...${props} />`;
}

function Explorer({ params, node, session }) {
  const q = questionOf(params), time = timeOf(q), by = Object.hasOwn(groupings, q.by) ? q.by : "who";
  const [round, setRound] = useState(0);
  const [format, setFormat] = useState("");
  const [integrity, setIntegrity] = useState(false);
  const [unfolded, setUnfolded] = useState(false); // a narrow screen begins with the records
  const lacks = useRights(["sys/audit/search", "sys/audit-hash", ...Object.values(logPaths)]);
  const logs = useLogs(node, lacks);
  const denied = lacks("sys/audit/search", "read", "sudo");
  const hasSecret = [...params.values()].some(isSecret);
  useEffect(() => void (hasSecret && go("audit", q, { replace: true })), [hasSecret]);

  // The moment is fixed for each question, because its later pages must repeat its times.
  const moment = useMemo(now, [JSON.stringify(chipsOf(q)), time, q.reads, round]);
  const period = periodOf(time, moment), query = period && lacks.known && !denied && queryFor(q, period);
  const found = usePages("search", query && { ...query, limit: 100 }, moment);
  const ranked = usePages("count", query && { ...query, by: `${by === "who" ? "caller" : by},outcome` }, moment);
  const earliest = ranked.busy ? Infinity
    : Math.min(...ranked.pages.map((page) => Date.parse(page.total.first) || Infinity));
  const to = period?.to ?? moment, from = period?.from ?? Math.min(earliest, to - 60_000), step = stepFor(from, to);
  const timed = usePages("count",
    query && (period.from || earliest < Infinity) && { ...query, by: "outcome", every: `${step}s` }, moment);
  const around = usePages("search", near(q.around, 20), round), listed = near(q.around, 0) ? around : found;
  const inList = [...recordsOf(found), ...recordsOf(around)].find((record) => idOf(record) === q.record);
  const single = usePages("search", !inList && !listed.busy && near(q.record, 0), round);
  const record = inList ?? recordsOf(single)[0];

  const link = (change) => href("audit", { ...q, ...change });
  const ask = (next) => {
    if (Object.values(next).flat().some((value) => isSecret(value ?? ""))) throw new Error(secretRefusal);
    const target = { ...next, record: "", around: "" };
    if (href("audit", target) === href("audit", q)) setRound(round + 1);
    else go("audit", target);
  };
  const onPick = (...filter) => (ask(withFilter({ ...q, time }, ...filter)), document.querySelector("main").focus());

  const pages = [...found.pages, ...ranked.pages, ...timed.pages];
  const tallies = talliesOf(ranked.pages, (group) => group.values[0]);
  const missing = lacksOf([...pages, ...around.pages, ...single.pages]);
  const notes = [...new Set(pages.flatMap((page) => [
    ...page.warnings.map((text) => `Note: ${text}.`),
    ...page.nodes.filter((n) => n.first_seq > 1 && !period.from)
      .map((n) => `Node ${n.node} keeps no records before ${dateTime(n.oldest)} UTC.`),
  ]))];
  const refusal = !found.pages.length && [400, 403].includes(found.error?.status) &&
    found.error; // the counts would only repeat it
  const empty = `No record matches${found.pages.some((page) => page.incomplete) ? " in the logs that could be read" : ""}. Names must match exactly. `
    + `Try a longer period${query?.skip_reads ? ", include successful reads," : ""} or remove a filter.`;
  const shared = { answer: listed, open: q.record, linkTo: (id) => link({ record: id }) };
  const grouped = q.by ? q.by === by : q.kind === "use" && !!q.key;
  const groupOptions = [
    ["none", "No grouping"], ...Object.entries(groupings).map(([id, name]) => [id, `By ${name.toLowerCase()}`]),
  ];
  const formats = ["CSV", "JSONL"].map((name) => ({ label: `Save as ${name}`, run: () => setFormat(name) }));
  const [tone, state] = integrityOf(logs.error ? undefined : logs.data);
  const about = html`
    <span role="status">
      <${Answer} q=${q} by=${by} period=${period} answer=${ranked} tallies=${tallies} /><${Coverage} pages=${pages} />\u00a0
    </span>`;
  return html`
    <${Heading} title="Audit log" tag=${html`<${Tag} tone=${tone}>Integrity: ${state.toLowerCase()}<//>`} about=${about}>
      <a class="button" href="receipts">Check a receipt</a>
      <${Button} aria-expanded=${integrity} onClick=${() => setIntegrity(!integrity)}>Integrity<//>
      ${query && !refusal && html`<${Menu} label="Export" items=${formats} />`}
    <//>
    ${(integrity || logs.data?.logs.some((log) => openFindings(log).length)) && html`
      <${Logs} folded=${!integrity} source=${logs} node=${node} lacks=${lacks} />`}
    <${Search} q=${q} ask=${ask} lacks=${lacks} />
    ${denied ? html`<${Nothing} title="You don't have permission to search the audit log"><${Needs} lacks=${denied} /><//>`
      : !period ? html`<${Notice} tone="bad">This isn't a valid period. ${periodForms}<//>`
      : !query ? html`<p class="muted" aria-busy="true">Loading…</p>`
      : refusal ? html`<${Problem} error=${refusal} />` : html`
      ${missing.length > 0 && html`
        <${Notice} tone="warn"><b>These results are incomplete.</b><${Sentences} list=${missing} /><//>`}
      ${notes.length > 0 && html`<${Notice}><${Sentences} list=${notes} /><//>`}
      <button type="button" class="link check narrow-only" aria-expanded=${unfolded}
        onClick=${() => setUnfolded(!unfolded)}>
        Chart and options
      </button>
      <section key="counts" class="stack ${unfolded ? "" : "wide-only"}" aria-label="Counts">
        <${Chart} answer=${timed} period=${period} from=${from} to=${to} step=${step}
          onNarrow=${(text) => ask({ ...q, time: text })}>
          <${Checkbox} label="Include successful reads" value=${!query.skip_reads}
            onChange=${(on) => ask({ ...q, reads: on ? "show" : "hide" })} />
          <${Choice} label="Group by" kind="small" options=${groupOptions} value=${grouped ? by : "none"}
            onChange=${(name) => location.replace(link({ by: name }))} />
        <//>
        ${grouped && html`<${Ranking} answer=${ranked} tallies=${tallies} by=${by} onPick=${onPick} />`}
      </section>
      <div class=${record ? "columns" : "column"}>
        ${listed === around ? html`
          <${Records} key="around" ...${shared} empty="The node has no such records.">
            <p class="pad muted">
              Up to 20 records before and after <${Text} value=${q.around} />, without filters.${" "}
              <a href=${link({ around: "" })}>Back to the search</a>
            </p>
          <//>` : html`
          <${Records} ...${shared} fold empty=${empty}
            tools=${html`<${CopyButton} kind="small" text=${commandFor("search", query)}>Copy as command<//>`} />`}
        ${record ? html`
          <${Detail} record=${record} session=${session} aroundLink=${link({ around: q.record })} onPick=${onPick}
            onClose=${() => go("audit", { ...q, record: "" })}>
            <${Proof} key=${q.record} record=${record} logs=${logs} health=${node.data} lacks=${lacks} />
          <//>` : html`<${Problem} error=${single.error} />`}
      </div>`}
    ${format && html`<${Save} format=${format} query=${query} onClose=${() => setFormat("")} />`}`;
}
