// What a receipt says about the approval of its signature, in words.
import { Notice, Section } from "../parts/controls.js";
import { html } from "../parts/html.js";
import { Text, count, listOf } from "../parts/text.js";
import { Time } from "../parts/time.js";
import { approvedSignature } from "../proof/signed.js";

/** @param {{ fields: Record<string, string> }} props */
function Scope({ fields }) {
  const scope = fields["approval.scope"];
  if (scope === "digest") return html`<p>The approvers approved this exact digest.</p>`;

  const signatures = count(Number(fields["approval.signatures"]), "signature");
  const text = scope === "any-input"
    ? `The approvers allowed ${signatures} of any input, so they didn't see this digest.`
    : "It is unknown whether the approvers saw this digest, because the record doesn't say what they approved.";
  return html`<${Notice} tone="warn">${text}<//>`;
}

/** @param {{ receipt: import("../proof/signed.js").Receipt, subjects?: string[] }} props */
export function Approval({ receipt, subjects = [] }) {
  const record = approvedSignature(receipt);
  if (!record) return null;

  const { fields } = record;
  const jobLogin = fields["approval.requester_fingerprint"];
  const pinned = fields["approval.requester_pinned"] === "true" ? "pinned" : "not pinned";
  const facts = [
    ["Approved by", listOf(fields["approval.approvers"]?.split(", ") ?? [])],
    ["Requested by", fields["approval.requester"]],
    ["Stated reason", fields["approval.reason"]],
    ["Key", record.key],
    ["Key ID (kid)", record.kid],
    ["Digest", fields["approval.digest"]],
    ...subjects.map((subject) => ["Subject", subject]),
    ["Login fingerprint", fields["approval.login_fingerprint"]],
    ["Requester fingerprint", jobLogin && `${jobLogin} (${pinned} by the rule)`],
  ];
  return html`
    <${Section} title="Approval">
      <div class="stack">
        <${Scope} fields=${fields} />
        <dl class="facts">
          ${facts.map(([label, value]) => value && html`<dt>${label}</dt><dd><${Text} value=${value} /></dd>`)}
          <dt>Signed</dt><dd><${Time} value=${record.time} /></dd>
        </dl>
        <p class="muted">Compare the key ID and the login fingerprint with those that the publisher announced.</p>
      </div>
    <//>`;
}
