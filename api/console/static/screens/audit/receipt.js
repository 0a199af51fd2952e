// What proves one record: the findings that name it, and its receipt.
import { Action, Command, Problem, command } from "../../parts/actions.js";
import { ApiError, request, useLoad } from "../../parts/api.js";
import { Button, Dialog, Notice, download } from "../../parts/controls.js";
import { html, useState } from "../../parts/html.js";
import { handOver } from "../../parts/storage.js";
import { Text, capital, listOf, number } from "../../parts/text.js";
import { warn } from "../../parts/warnings.js";
import { formatTrust } from "../../proof/trust.js";
import { beforeTrees, logPaths, problemText } from "./trees.js";

/** Returns the record in a c2sp.org/tlog-proof: the first line of its extra data. */
const lineIn = (receipt) =>
  new TextDecoder().decode(Uint8Array.from(atob(/^extra (.*)/m.exec(receipt)[1]), (c) => c.charCodeAt(0))).split("\n")[0];

/** `logs` is the data of useLogs. */
export function TrustButton({ logs: { logs, without } }) {
  const save = () => {
    download("trust.txt", [formatTrust(logs)]);
    if (without.length) {
      warn([`the trust file has no key for ${listOf(without)}. Download it again once all nodes are unsealed.`]);
    }
  };
  return logs.length > 0 && html`<${Button} kind="small" onClick=${save}>Download trust file<//>`;
}

function Receipt({ record: { node, seq, line }, logs, onContradicted, onClose }) {
  const name = `receipt-${node}-${seq}.txt`;
  const save = async (signal) => {
    const { data, warnings = [] } = await request("POST", logPaths.receipt,
      { body: { node, seq }, signal, ownWarnings: true }).catch((error) => {
      if (error.code === "audit_contradicted") onContradicted();
      throw error;
    });
    if (lineIn(data.receipt) !== line) {
      throw new ApiError("the node proves another record at this seq than the one on this screen: its file has changed since the search");
    }
    download(name, [data.receipt]);
    return { warnings, text: data.receipt };
  };
  const { data: { warnings, text } = {}, error } = useLoad(save, [], { once: true });
  return html`
    <${Dialog} title="Receipt for record ${number(seq)}" onClose=${onClose}>
      ${error ? html`<p>Nothing was saved.</p><${Problem} error=${error} />` : !warnings ? html`
        <p aria-busy="true">Waiting for a checkpoint…</p>` : html`
        <${Notice} tone=${warnings.length ? "warn" : "good"}>
          <b>Saved as <${Text} value=${name} />.</b> It shows this record in full, and no other.
          ${warnings.map((text) => html`<p><${Text} value="${capital(text)}." /></p>`)}
        <//>
        <p>The receipt hasn't been checked yet. Anyone who has the trust file can check it offline.</p>
        <div class="row">
          ${logs && html`<${TrustButton} logs=${logs} />`}
          <a class="button small" href="receipts" onClick=${() => handOver(text, "receipt")}>Check in the browser</a>
        </div>
        <${Command} text=${command`signet audit check-receipt ${name} --trust trust.txt`} />
        <p>The file trust.txt has the logs' public keys. Whoever checks must get it from a source that they trust.</p>
        <${Command} text="signet audit trust > trust.txt" />`}
    <//>`;
}

/** `logs` is from useLogs, and `lacks` from useRights. */
export function Proof({ record, logs, health, lacks }) {
  const [open, setOpen] = useState(false);
  if (beforeTrees(health)) return html`<p class="small muted">Receipts begin once every node runs this release.</p>`;
  const findings = (logs.data?.logs ?? []).flatMap((log) => log.node_id === record.node && log.findings || [])
    .filter((f) => f.from <= record.seq && record.seq <= f.to);
  return html`
    ${findings.map((f) => html`
      <p class="notice small ${f.acknowledged ? "warn" : "bad"}">
        <b>Finding ${f.number} names this seq.</b> <${Text} value="${capital(problemText(f))}." />
      </p>`)}
    <div class="row">
      <${Action} kind="small" lacks=${lacks(logPaths.receipt, "update", "sudo")} onClick=${() => setOpen(true)}>
        Download receipt
      <//>
      <span class="small muted">A search doesn't verify records. A receipt does.</span>
    </div>
    ${open && html`
      <div onKeyDown=${(e) => e.stopPropagation()}>
        <${Receipt} record=${record} logs=${logs.data} onContradicted=${logs.reload} onClose=${() => setOpen(false)} />
      </div>`}`;
}
