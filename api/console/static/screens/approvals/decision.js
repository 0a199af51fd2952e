// Who has decided on a request, and the buttons to decide.
import { ActionDialog, Needs, command, useRights } from "../../parts/actions.js";
import { Button, Field, Tag } from "../../parts/controls.js";
import { Avatar } from "../../parts/frame.js";
import { html, useState } from "../../parts/html.js";
import { mountFlag } from "../../parts/listing.js";
import { Text, capital, count } from "../../parts/text.js";
import { duration, relative } from "../../parts/time.js";
import { useChange } from "../../parts/versions.js";
import { refreshBadge } from "../badges.js";
import { isOpen, statusOf, wishOf } from "./words.js";

const verbs = {
  approve: ["Approve", "Your approval was recorded."],
  deny: ["Deny", "You denied the request."],
  cancel: ["Cancel request", "You canceled the request."],
};

function effectOf({ digests, signatures, changes_login, next_kid }, rule) {
  const period = rule ? `, for ${duration(rule.ttl)}` : "";
  if (next_kid) return `Once approved, the device key with the listed key ID can be adopted${period}.`;
  if (digests) {
    return `Once approved, the requester can sign the ${count(digests.length, "listed digest")} and nothing else${period}.`;
  }
  if (signatures) return `Once approved, the requester can sign any ${count(signatures, "input")}${period}.`;
  return `Once approved, this change to the rule can be made.${changes_login ? " It changes how approvers log in." : ""}`;
}

const Vote = ({ name, time, comment, you, tone, label }) => html`
  <li>
    <${Avatar} name=${name} />
    <span class="spacer">
      <b><${Text} value=${name} />${you && " (you)"}</b>
      ${time && html`<small>${relative(time)}${comment && html`: <${Text} value=${comment} />`}</small>`}
    </span>
    <${Tag} tone=${tone}>${label}<//>
  </li>`;

function Confirm({ verb, approval, rule, at, change }) {
  const [comment, setComment] = useState("");
  const [label, done] = verbs[verb];
  const flags = [...comment.trim() ? ["--comment", comment.trim()] : [], ...mountFlag(approval.mount)];
  return html`
    <${ActionDialog} title="${capital(verb)} this request?" confirm=${label} danger=${verb !== "approve"}
      command=${command`signet approval ${verb} ${approval.key} ${approval.id} ${flags}`}
      ...${change.dialog(`${at}/${verb}`, { comment: comment.trim() }, done)}>
      <p><b><${Text} value=${approval.requester.name} /></b> asks to <${Text} value=${wishOf(approval)} />.</p>
      <p>
        ${verb === "approve" ? effectOf(approval, rule)
          : "This closes the request. Signatures that were already made stay valid."}
      </p>
      <${Field} label="Comment" hint="Optional. The requester and the audit log see it." value=${comment}
        onChange=${setComment} />
    <//>`;
}

/** `rule` is absent if the caller may not read it. The server decides who may approve. */
export function Decision({ approval, rule, at, session, reload }) {
  const { state, approvals, required, ended_by, requester } = approval, pending = state === "pending";
  const lacks = useRights(Object.keys(verbs).map((verb) => `${at}/${verb}`));
  const change = useChange(() => (reload(), refreshBadge("approvals")));
  const isYou = (name, mount = rule?.auth_mount) => session.name === `${mount?.replaceAll("/", "-")}-${name}`;
  const waiting = pending &&
    rule?.approvers.filter((name) => name !== requester.name && !approvals.some((one) => one.name === name));
  const ending = approval.completed ? { label: "Closed" } : { tone: "warn", label: capital(state) };
  const votes = [
    ...approvals.map((one) => ({ ...one, tone: "good", label: "Approved" })),
    ...ended_by ? [{ ...ended_by, ...ending }] : [],
    ...(waiting || []).map((name) =>
      isYou(name) ? { name, tone: "accent", label: "Your turn" } : { name, label: "Waiting" }),
  ];
  const button = (verb, kind, possible = true) => {
    const usable = possible && !lacks(`${at}/${verb}`, "update");
    return html`<${Button} kind=${kind} aria-disabled=${!usable}
      onClick=${() => usable && change.setOpen(verb)}>${verbs[verb][0]}<//>`;
  };
  const missing = lacks(at + "/approve", "update");
  const mayCancel = isYou(requester.name, requester.auth_mount) || lacks.known && !lacks(at + "/cancel", "update", "sudo");
  return html`
    <section class="box decision">
      <div>
        <h2>
          ${pending ? `${count(required - approvals.length, approvals.length ? "more approval" : "approval")} needed`
            : capital(statusOf(approval))}
        </h2>
        <p class="small muted">
          ${state === "voided" ? "The key's rule changed while this request was open."
            : pending && rule ? `This key requires ${required} of ${count(rule.approvers.length, "approver")}.`
            : `This request requires ${count(required, "approval")}.`}
        </p>
      </div>
      ${votes.length > 0 && html`
        <ul class="votes">${votes.map((vote) => html`<${Vote} ...${vote} you=${isYou(vote.name)} />`)}</ul>`}
      ${change.notice}
      ${isOpen(approval) && html`
        <div class="decide">
          <p class="small">${pending && effectOf(approval, rule)} One denial closes the request.</p>
          ${button("deny", "large danger")}
          ${button("approve", "large primary", pending && !approvals.some((one) => isYou(one.name)))}
          ${missing && html`<p><${Needs} lacks=${missing} /></p>`}
          ${mayCancel && html`<p>${button("cancel", "small quiet")}</p>`}
        </div>`}
      ${change.open && html`<${Confirm} verb=${change.open} ...${{ approval, rule, at, change }} />`}
    </section>`;
}
