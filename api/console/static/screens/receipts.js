// Checks a receipt against a trust file, without a server.
import { parse, stringify } from "../jose/json.js";
import { Field, Notice, Section, Tag } from "../parts/controls.js";
import { Heading } from "../parts/frame.js";
import { html, useState } from "../parts/html.js";
import { FileButton } from "../parts/layout.js";
import { takeOver } from "../parts/storage.js";
import { Text, capital, count, number } from "../parts/text.js";
import { Time } from "../parts/time.js";
import { openReceipt } from "../proof/receipt.js";
import { decodeFile } from "../proof/saved.js";
import { parseTrust } from "../proof/trust.js";
import { useResult } from "./tokens/result.js";
import { Banner } from "./tokens/verdict.js";

const sizeLimit = 4 << 20, tooLarge = "This is larger than 4 MiB, so it isn't a receipt or a trust file.";

const caveats = {
  adopted: "The record is older than the log's hash tree, so a change before the tree began wouldn't show.",
  read_back: "The node hashed the record from disk after a restart, so a change while it was stopped wouldn't show.",
};

async function examine(receipt, trustFile) {
  let trust;
  try {
    if (!crypto.subtle) throw new Error("your browser checks signatures only over HTTPS or on localhost");
    trust = await parseTrust(trustFile);
    return { proven: await openReceipt(receipt, trust) };
  } catch ({ name, message }) {
    if (name === "NotSupportedError") return { reason: "your browser doesn't support Ed25519" };
    return { invalid: !!trust, reason: message };
  }
}

function Input({ label, hint, value, onChange }) {
  const [fault, setFault] = useState();
  const reject = (why) => (setFault(why), onChange(""));
  const accept = (text) => text.length > sizeLimit ? reject(tooLarge) : (setFault(), onChange(text));
  const read = ([file]) => file?.size > sizeLimit ? reject(tooLarge)
    : file?.arrayBuffer().then(decodeFile).then(accept, () => reject("The file couldn't be read."));
  return html`
    <div class="stack">
      <${Field} label=${label} hint=${hint} rows="7" mono value=${value} onChange=${accept} />
      <p><${FileButton} label="Choose ${label.toLowerCase()}" onChange=${read} /></p>
      ${fault && html`<${Notice} tone="bad">${fault}<//>`}
    </div>`;
}

function Result({ proven, invalid, reason }) {
  if (!proven) {
    return html`
      <${Banner} tone=${invalid ? "bad" : "unknown"} title=${invalid ? "The receipt is not valid" : "Not checked"}>
        <p><${Text} value="${capital(reason)}." /></p>
      <//>`;
  }
  const { seq, tree, hashed } = proven;
  return html`
    <${Banner} tone=${caveats[hashed] ? "warn" : "good"} title="The receipt is valid">
      <p>Record ${number(seq)} is in the audit log of node <${Text} value=${tree.node_id} />. ${caveats[hashed]}</p>
    <//>`;
}

const Proven = ({ record, tree, cosigned }) => html`
  <div class="halves">
    <${Section} title="Record">
      <pre class="command"><${Text} value=${stringify(parse(record), 2)} lines fold=${8000} /></pre>
    <//>
    <${Section} title="Checkpoint">
      <dl class="facts">
        <dt>Log</dt><dd><${Text} value=${tree.origin} /></dd>
        <dt>Size</dt><dd>${count(tree.size, "record")}</dd>
        <dt>Accepted</dt><dd><${Time} value=${tree.time} /></dd>
        <dt>Witnesses</dt>
        <dd>${!cosigned.length ? "None" : cosigned.map(({ name, time }) => html`
          <p><${Text} value=${name} /> cosigned at <${Time} value=${time} /></p>`)}</dd>
      </dl>
    <//>
  </div>`;

export function ReceiptCheck() {
  const [receipt, setReceipt] = useState(() => takeOver("receipt"));
  const [trust, setTrust] = useState("");
  const complete = receipt.trim() && trust.trim();
  const checked = useResult(() => complete && examine(receipt, trust), [receipt, trust]);
  const result = complete && checked || { reason: complete ? "the check is running" : "add a receipt and a trust file" };
  return html`
    <${Heading} title="Check a receipt" crumb=${["Audit log", "./#/audit"]}
      tag=${html`<${Tag} tone="good">Nothing leaves this page<//>`}
      about="A receipt proves that a record is in the audit log and hasn't changed." />
    <div role="status"><${Result} ...${result} /></div>
    <div class="halves">
      <${Input} label="Receipt" value=${receipt} onChange=${setReceipt}
        hint="To get a receipt, open a record in the audit log." />
      <${Input} label="Trust file" value=${trust} onChange=${setTrust}
        hint="The logs' public keys. Use a copy that the receipt's sender couldn't change." />
    </div>
    ${result.proven && html`<${Proven} ...${result.proven} />`}
    <p class="foot">
      This page's code comes from a Signet node. If you don't trust that node, run${" "}
      <code>signet audit check-receipt FILE --trust trust.txt</code> instead.
    </p>`;
}
