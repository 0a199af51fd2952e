// How requests and approval rules are shown.
import { Notice, Tag } from "../../parts/controls.js";
import { html } from "../../parts/html.js";
import * as kinds from "../../parts/kinds.js";
import { Table } from "../../parts/layout.js";
import { href } from "../../parts/route.js";
import { Text, capital, count, number } from "../../parts/text.js";
import { duration, relative } from "../../parts/time.js";
import { Facts } from "../access/shared.js";

export const linkOf = ({ mount, key, id }) => href("approvals", { mount, key, id });
export const requestsPath = ({ mount, key }) => kinds.key.at(mount, key) + "/approvals";
export const isOpen = ({ state }) => state === "pending" || state === "approved";

/** Says what a request asks for, as in "sign 2 digests with release". */
export function wishOf({ mount, key, digests, signatures, rule, remove_rule, next_kid }) {
  const name = kinds.key.label(mount, key);
  if (next_kid) return `adopt a device key as the next version of ${name}`;
  if (rule || remove_rule) return `${rule ? "change" : "remove"} the approval rule of ${name}`;
  return `sign ${digests ? count(digests.length, "digest") : count(signatures, "time")} with ${name}`;
}

const tones = { pending: "accent", approved: "good", applied: "good", completed: "good", denied: "warn" };
export const statusOf = ({ state, completed }) => completed ? "completed" : state;
export const RequestState = (request) =>
  html`<${Tag} tone=${tones[statusOf(request)]}>${capital(statusOf(request))}<//>`;

export const Rule = ({ rule }) => html`
  <${Facts} rows=${[
    ["Required", `${rule.required} of ${count(rule.approvers.length, "approver")}`],
    ["Approvers", rule.approvers.map((name) => html`<p><${Text} value=${name} /></p>`)],
    ["Login role", `${rule.auth_mount}/${rule.role}`], ["Valid for", duration(rule.ttl)],
    ["Max signatures", number(rule.max_signatures)],
    ["Requester role", rule.requester_role ? `${rule.requester_mount ?? "(disabled)"}/${rule.requester_role}`
      : "Not pinned, so an administrator can ask in a job's name"],
    ["Same token", rule.same_token ? "Required" : "Not required, so another login with a job's details can sign"],
  ]} />
  ${rule.requester_changed && html`
    <${Notice} tone="warn">
      The requester's auth method or role has changed since this rule was written, so new logins can't ask.
    <//>`}
  ${rule.login_changed && html`
    <${Notice} tone="warn">
      The auth method or role has changed since this rule was written, so new logins can't approve.
    <//>`}`;

export const Requests = ({ requests }) => html`
  <${Table} class="members-list" columns=${["Request", "Requester", "Status", ["Requested", "number"]]}>
    ${requests.map((one) => html`
      <tr key=${one.id}>
        <th scope="row">
          <a class="name" data-row href=${linkOf(one)}><${Text} value=${capital(wishOf(one))} /></a>
          <small><${Text} value=${one.reason} /></small>
        </th>
        <td><${Text} value=${one.requester.name} /></td>
        <td class="nowrap">
          <${RequestState} ...${one} />${one.state === "pending" && ` ${one.approvals.length} of ${one.required}`}
        </td>
        <td class="number muted">${relative(one.creation_time)}</td>
      </tr>`)}
  <//>`;
