// Checks a receipt against a trust file and a signed file, without a server.
import { parse, stringify } from "../jose/json.js";
import { Button, Field, Notice, Section, Tag } from "../parts/controls.js";
import { Heading } from "../parts/frame.js";
import { html, useState } from "../parts/html.js";
import { FileButton } from "../parts/layout.js";
import { takeOver } from "../parts/storage.js";
import { Text, capital, count, number } from "../parts/text.js";
import { Time } from "../parts/time.js";
import { parseRequirement, whyUnmet } from "../proof/approvers.js";
import { Mismatch } from "../proof/openpgp.js";
import { openReceipts } from "../proof/receipt.js";
import { decodeFile } from "../proof/saved.js";
import { findCovering } from "../proof/signed.js";
import { parseTrust } from "../proof/trust.js";
import { Approval } from "./receipt-approval.js";
import { useResult } from "./tokens/result.js";
import { Banner } from "./tokens/verdict.js";

const sizeLimit = 4 << 20, tooLarge = "This is larger than 4 MiB, so it isn't a receipt or a trust file.";

const caveats = {
  adopted: "The record is older than the log's hash tree, so a change before the tree began wouldn't show.",
  read_back: "The node hashed the record from disk after a restart, so a change while it was stopped wouldn't show.",
};

/** Returns a failure unless every receipt has the required approvers. */
function requireApprovers(result, requirement) {
  const reason = result.proven.map((receipt) => whyUnmet(receipt, requirement)).find(Boolean);
  return reason ? { failure: "The required approvals are missing", reason } : result;
}

async function compare(receipts, file, signature, requirement) {
  // Several receipts can cover one file, and it is enough if one of them meets the requirement.
  const meeting = receipts.filter((receipt) => !whyUnmet(receipt, requirement));
  try {
    const { receipt, what, subjects } = await findCovering([...meeting, ...receipts], file, signature);
    return requireApprovers({ proven: [receipt], covers: what, subjects }, requirement);
  } catch (error) {
    return { failure: error instanceof Mismatch && "The receipt doesn't cover this file", reason: error.message };
  }
}

async function examine(receipt, trustFile, file, signature, approvers, minimum) {
  let trust;
  try {
    if (!crypto.subtle) throw new Error("your browser checks signatures only over HTTPS or on localhost");
    const requirement = parseRequirement(approvers, minimum);
    trust = await parseTrust(trustFile);
    const proven = await openReceipts(receipt, trust);
    return file || signature ? compare(proven, file, signature, requirement)
      : requireApprovers({ proven }, requirement);
  } catch ({ name, message }) {
    if (name === "NotSupportedError") return { reason: "your browser doesn't support Ed25519" };
    return { failure: trust && "The receipt is not valid", reason: message };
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

const FileInput = ({ label, hint, file, onChange }) => html`
  <div class="stack">
    <div class="row">
      <${FileButton} label="Choose ${label}" onChange=${([chosen]) => onChange(chosen)} />
      ${file && html`
        <span><${Text} value=${file.name} /></span>
        <${Button} kind="link" onClick=${() => onChange()}>Remove ${label}<//>`}
    </div>
    <p class="muted">${hint}</p>
  </div>`;

function Result({ proven, covers, failure, reason }) {
  if (!proven) {
    return html`
      <${Banner} tone=${failure ? "bad" : "unknown"} title=${failure || "Not checked"}>
        <p><${Text} value="${capital(reason)}." /></p>
      <//>`;
  }

  const caveat = proven.map(({ hashed }) => caveats[hashed]).find(Boolean);
  const tone = caveat ? "warn" : "good";
  if (proven.length > 1) {
    return html`
      <${Banner} tone=${tone} title="All ${number(proven.length)} receipts are valid">
        <p>Choose a signed file to see its receipt and who approved it. ${caveat}</p>
      <//>`;
  }

  const [{ seq, tree, record }] = proven;
  return html`
    <${Banner} tone=${tone} title="The receipt is valid">
      <p>Record ${number(seq)} is in the audit log of node <${Text} value=${tree.node_id} />. ${caveat}</p>
      ${covers && html`<p>It covers <${Text} value=${covers} />.</p>`}
      ${parse(record).fields?.device && html`<p>It names a device, but doesn't prove that the key is in hardware.</p>`}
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
  const [file, setFile] = useState();
  const [signature, setSignature] = useState();
  const [approvers, setApprovers] = useState("");
  const [minimum, setMinimum] = useState("");
  const inputs = [receipt, trust, file, signature, approvers, minimum];
  const complete = receipt.trim() && trust.trim();
  const checked = useResult(() => complete && examine(...inputs), inputs);
  const result = complete && checked || { reason: complete ? "the check is running" : "add a receipt and a trust file" };
  return html`
    <${Heading} title="Check a receipt" crumb=${["Audit log", "./#/audit"]}
      tag=${html`<${Tag} tone="good">Nothing leaves this page<//>`}
      about="A receipt proves that a record is in the audit log and hasn't changed." />
    <div role="status"><${Result} ...${result} /></div>
    <div class="halves">
      <${Input} label="Receipt" value=${receipt} onChange=${setReceipt}
        hint="A receipt comes with a release, or from a record in the audit log." />
      <${Input} label="Trust file" value=${trust} onChange=${setTrust}
        hint="The logs' public keys. Use a copy that the receipt's sender couldn't change." />
    </div>
    <${Section} title="Signed file" about="Optional, for keys that require approval">
      <div class="halves">
        <${FileInput} label="signed file" file=${file} onChange=${setFile}
          hint="The file that was published, such as an archive, a checksum file, or InRelease." />
        <${FileInput} label="signature" file=${signature} onChange=${setSignature}
          hint="Only needed for a detached OpenPGP signature or a cosign bundle." />
      </div>
    <//>
    <${Section} title="Required approvals" about="Optional">
      <div class="halves">
        <${Field} label="Approvers" value=${approvers} onChange=${setApprovers}
          hint="The exact names of the people whose approval counts, separated by commas." />
        <${Field} label="Minimum number" value=${minimum} onChange=${setMinimum} inputmode="numeric"
          hint="How many of them must have approved. Leave it empty to require all of them." />
      </div>
    <//>
    ${result.proven?.length === 1 && html`
      <${Approval} receipt=${result.proven[0]} subjects=${result.subjects} />
      <${Proven} ...${result.proven[0]} />`}
    <p class="foot">
      This page's code comes from a Signet node. If you don't trust that node, run${" "}
      <code>signet audit check-receipt FILE --trust trust.txt</code> instead.
    </p>`;
}
