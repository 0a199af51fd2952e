// The panel with the state of each node's audit log. It verifies the logs, and acknowledges findings.
import { Action, ActionDialog, Command, Loaded, Needs, Problem, command } from "../../parts/actions.js";
import { post, postUntilDone, useLoad } from "../../parts/api.js";
import { Field, Notice, Section, Tag } from "../../parts/controls.js";
import { html, useState } from "../../parts/html.js";
import { href } from "../../parts/route.js";
import { Text, capital, count, listOf, number } from "../../parts/text.js";
import { Time, timeOfDay } from "../../parts/time.js";
import { TrustButton } from "./receipt.js";
import { alarmOf, alarmTexts, beforeTrees, isAdopting, lastSeq, logPaths, openFindings, problemText, seqsText, silenceText, stateOf } from "./trees.js";

const nodesOf = (logs) => [...new Set(logs.map((log) => log.node_id))];

/** It says "no finding", not "whole": a change shows only at the next comparison. */
function summary({ logs, without, at }) {
  const open = logs.flatMap(openFindings).length, acknowledged = logs.flatMap((log) => log.findings ?? []).length - open;
  const against = nodesOf(logs.filter((log) => openFindings(log).length));
  return [
    open ? `${count(open, "open finding")} against the ${against.length > 1 ? "logs" : "log"} of ${listOf(against)}.`
      : acknowledged ? "No open finding." : logs.length ? "No integrity findings." : "",
    acknowledged && `${count(acknowledged, "acknowledged finding stays", "acknowledged findings stay")} on record.`,
    ...logs.map((log) => [log.node_id, ...stateOf(log, at)])
      .map(([id, tone, words]) => ["warn", "accent"].includes(tone) && `Node ${id}: ${words}.`),
    without.length && `No hash tree yet on ${listOf(without)}; a node begins one when it is unsealed.`,
  ].filter(Boolean).join(" ");
}

const Witness = ({ log, w }) => html`
  <li>
    Witness <b><${Text} value=${w.name} /></b>${" "}
    ${w.size ? html`cosigned up to seq ${number(log.first_seq + w.size - 1)} at <${Time} value=${w.time} />.`
      : "has cosigned nothing yet."}${" "}
    ${w.unregistered
      ? html`<span class="warn">It does not know this log.</span> Its operator needs the origin <code><${Text}
        value=${log.origin} /></code>
      ${" "}and the key <code><${Text} value=${log.key} /></code>`
      : w.error && html`<span class="warn">The last attempt failed: <${Text} value=${w.error} /></span>`}
  </li>`;

function Log({ log, at }) {
  const [tone, words] = stateOf(log, at), last = lastSeq(log);
  return html`
    <tr>
      <th scope="row"><${Text} value=${log.node_id} /></th>
      <td><${Tag} tone=${tone}>${words}<//></td>
      <td class="full" data-label="Checkpoint">
        ${log.size ? html`${seqsText({ from: log.first_seq, to: last })}, at <${Time} value=${log.time} />`
          : "no record yet"}
      </td>
      <td class="full" data-label="Last compared">
        ${log.checked ? html`<${Time} value=${log.checked} />` : html`
          <span class="muted">${log.why ? "unknown" : "not since the node started"}</span>`}
      </td>
      <td class="full">
        <ul>
          <li class="muted">
            Began <${Time} value=${log.began} />.
            ${log.state === "ended" && " It could not be continued, so the node began another."}
            ${log.pruned >= log.first_seq && ` Up to seq ${number(log.pruned)} may be pruned.`}
            ${log.adopted > 0 &&
              ` Records up to seq ${number(log.adopted)} are older, and nothing shows what happened to them before.`}
          </li>
          ${isAdopting(log) && html`
            <li>Adopting the earlier records: ${number(log.size)} of ${number(log.adopted - log.first_seq + 1)}.</li>`}
          ${log.why && html`
            <li class=${log.state === "active" ? "warn" : ""}>
              ${capital(silenceText(log))}. This is the last checkpoint that the cluster has.
            </li>`}
          ${log.witnesses?.map((w) => html`<${Witness} log=${log} w=${w} />`)}
        </ul>
      </td>
    </tr>`;
}

function Acknowledge({ finding: f, ...rest }) {
  const [reason, setReason] = useState("");
  return html`
    <${ActionDialog} title="Acknowledge finding ${f.number}" confirm="Acknowledge" ready=${!!reason.trim()} ...${rest}
      command=${command`signet audit acknowledge ${f.number} --reason ${reason.trim() || "TEXT"}`}
      act=${() => post(logPaths.acknowledge, { findings: [f.number], reason })}>
      <p><b><${Text} value="Node ${f.log.node_id}, ${problemText(f)}." /></b> ${alarmTexts.get(alarmOf(f))}</p>
      <p>
        This ends the finding's alarm, and repairs nothing. The finding stays on record permanently, with your name and reason.
      </p>
      <${Field} label="Reason" required value=${reason} onChange=${setReason} />
    <//>`;
}

const repairText = (f) =>
  f.kind === "forked" ? "The witnesses cosigned again" : `Repaired: ${f.repaired.seqs.map(seqsText).join(", ")}`;

function Findings({ logs, lacks, onChange }) {
  const [most, setMost] = useState(5);
  const [chosen, choose] = useState();
  const all = logs.flatMap((log) => (log.findings ?? []).map((f) => ({ ...f, log })))
    .sort((a, b) => !!a.acknowledged - !!b.acknowledged || b.number - a.number);
  return all.length > 0 && html`
    <ul class="audit-findings" aria-label="Findings">
      ${all.slice(0, most).map((f) => html`
        <li key=${f.number} class="pad stack">
          <p>
            <b class=${f.acknowledged ? "" : "bad"}>
              Finding ${f.number}. <${Text} value="Node ${f.log.node_id}, ${problemText(f)}." />
            </b>${" "}
            <span class="muted">Found <${Time} value=${f.time} />. <${Text} value=${f.detail} /></span>
          </p>
          ${f.acknowledged && html`
            <p>
              Acknowledged by <b><${Text} value=${f.acknowledged.by} /></b> at <${Time}
                value=${f.acknowledged.time} />: <${Text} value=${f.acknowledged.reason} />
            </p>`}
          ${f.repaired && html`
            <p>${repairText(f)}. <span class="muted">Checked <${Time} value=${f.repaired.time} />.</span></p>`}
          <div class="row">
            ${f.log.state !== "removed" &&
              html`<a class="check"
                href=${href("audit", { around: `${f.log.node_id}:${f.from}`, record: `${f.log.node_id}:${f.from}` })}>
              Records around seq ${number(f.from)}</a>`}
            ${!f.acknowledged && html`
              <${Action} kind="small" lacks=${lacks} onClick=${() => choose(f)}>Acknowledge finding ${f.number}…<//>`}
          </div>
        </li>`)}
      ${all.length > most && html`
        <li class="pad">
          <button type="button" class="link" onClick=${() => setMost(most + 100)}>
            Show more of these ${count(all.length, "finding")}
          </button>
        </li>`}
    </ul>
    ${chosen && html`
      <${Acknowledge} finding=${chosen} onClose=${() => choose()} onDone=${() => (choose(), onChange())} />`}`;
}

/** Returns [tone, words] for one log of a verification. */
function verdictOf(log, ended) {
  if (log.why && !ended && log.why === "silent") return ["", "waiting for its checkpoint"];
  if (log.why) return [log.state === "removed" ? "" : "warn", `not compared: ${silenceText(log)}`];
  if (log.error) return ["warn", `not compared: ${log.error}`];
  if (!log.done) return ["warn", log.progress ? `at seq ${number(log.progress)} of ${number(lastSeq(log))}` : "waiting"];
  if (log.problems?.length) {
    return [
      "bad", log.problems.slice(0, 5).map(problemText).join("; ") +
        (log.problems.length > 5 ? `; and ${log.problems.length - 5} more` : ""),
    ];
  }
  const unproved = [...log.unhashed ?? [], ...log.uncovered ?? []].map(seqsText);
  const compared = log.compared ? `the checkpoint matches ${seqsText(log.compared)}` : "no record to compare";
  return unproved.length ? ["warn", `${compared}; nothing proves ${listOf(unproved)}`] : ["good", compared];
}

function Verification({ logs = [], without = [], done, at }) {
  const lines = [
    ...logs.map((log) => [log.node_id + (log.state === "active" ? "" : ", earlier tree"), ...verdictOf(log, done)]),
    ...without.map((id) => [id, "warn", "not compared: it has no hash tree yet"]),
  ];
  const has = (tone) => lines.some((line) => line[1] === tone), findings = logs.flatMap((log) => log.findings ?? []).length;
  const [tone, title] = !done ? ["", "Verifying… It stops if you leave this screen."]
    : has("bad") ? ["bad", "The records contradict a checkpoint."]
    : has("warn") || !has("good") ? ["warn", "Not everything could be verified."]
    : findings ? [
      "warn", `The records match the checkpoints now, but the cluster has ${count(findings, "finding")} on record.`,
    ]
    : ["good", "The records match the checkpoints."];
  return html`
    <${Notice} tone=${tone}>
      <p aria-busy=${!done}><b>${title}</b> ${done && `Verified at ${timeOfDay(at)} UTC.`}</p>
      <ul>${lines.map(([name, , words]) => html`<li><${Text} value="Node ${name}: ${words}." fold=${1000} /></li>`)}</ul>
    <//>`;
}

/** `source` is from useLogs. With `folded`, only the open findings are listed. */
export function Logs({ source, node, lacks, folded }) {
  const unfolded = !folded;
  const [round, setRound] = useState(0);
  const [progress, setProgress] = useState();
  const verify = async (signal) => {
    const result = await postUntilDone(logPaths.verify, {}, signal, setProgress);
    source.reload();
    return result;
  };
  const verified = useLoad(round && verify, [round], { once: true }), busy = round > 0 && !verified.data && !verified.error;
  const instead = node.error || node.data.reason ? "Unknown while this node is not ready."
    : beforeTrees(node.data)
      ? "The logs get hash trees once every node runs this release. Until then nothing shows that a record is unchanged."
    : source.lacks && html`<${Needs} lacks=${source.lacks} />`;
  if (instead) return !folded && html`<${Section} title="Audit logs"><p class="pad muted">${instead}</p><//>`;

  const verifyLacks = lacks(logPaths.verify, "update", "sudo");
  const tools = html`
    ${source.data && html`<${TrustButton} logs=${source.data} />`}
    ${(unfolded || !verifyLacks) && html`
      <${Action} kind="small" lacks=${verifyLacks} aria-disabled=${busy}
        onClick=${() => busy || (setProgress(), setRound(round + 1))}>Verify now<//>`}`;
  return html`
    <${Section} title="Audit logs" class="audit-logs" tools=${tools}>
      <${Loaded} from=${source}>${({ logs, at }) => html`
        <p class="pad ${logs.some((log) => openFindings(log).length) ? "lead bad" : ""}">
          <${Text} value=${summary(source.data)} fold=${1000} />
        </p>
        ${unfolded && logs.length > 0 && html`
          <table class="cards">
            <thead><tr><th>Node</th><th>State</th><th>Checkpoint</th><th>Last compared</th><th>Hash tree</th></tr></thead>
            <tbody>${logs.toSorted((a, b) =>
              (b.state === "active") - (a.state === "active") || a.node_id.localeCompare(b.node_id)).map((log) => html`
              <${Log} key=${log.id} log=${log} at=${at} />`)}</tbody>
          </table>`}
        <${Findings} logs=${unfolded ? logs : logs.map((log) => ({ ...log, findings: openFindings(log) }))}
          lacks=${lacks(logPaths.acknowledge, "update", "sudo")} onChange=${source.reload} />`}<//>
      ${round > 0 && html`
        <div class="pad stack">
          ${verified.error ? html`<${Problem} error=${verified.error} />` : html`
            <${Verification} ...${verified.data ?? progress} />`}
          <${Command} text="signet audit verify" />
        </div>`}
    <//>`;
}
