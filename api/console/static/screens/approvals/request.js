// One approval request.
import { Loaded, usePermitted } from "../../parts/actions.js";
import { get, path } from "../../parts/api.js";
import { Notice, Section, Tag } from "../../parts/controls.js";
import { Heading, useTop } from "../../parts/frame.js";
import { html } from "../../parts/html.js";
import * as kinds from "../../parts/kinds.js";
import { Nothing } from "../../parts/layout.js";
import { href } from "../../parts/route.js";
import { Text, capital, count } from "../../parts/text.js";
import { relative } from "../../parts/time.js";
import { Facts, link } from "../access/shared.js";
import { typeName } from "../keys/describe.js";
import { Decision } from "./decision.js";
import { Digests } from "./digests.js";
import { RequestState, Requests, Rule, isOpen, requestsPath, wishOf } from "./words.js";

const crumb = ["Approvals", href("approvals")];

const loginStatuses = {
  pinned: "The key's rule pins the settings of this auth method and role.",
  unchanged: "The login settings aren't pinned, but are the same as in this role's last approved request.",
  unknown: "The login settings aren't pinned, so an administrator could have made this login.",
};

const sources = {
  jwt: "Verified by provider", oidc: "Verified by provider",
  kubernetes: "Verified by Kubernetes", cert: "From a client certificate",
};

function Requester({ requester, same_token, open }) {
  const { name, auth_mount, auth_type, claims, verified_claims = [], login_status, login_fingerprint } = requester;
  const isRole = ([claim, value]) => ["role", "role_name", "cert_name"].includes(claim) && value === claims.role_name;
  const entries = Object.entries(claims ?? {}).sort().filter((entry) => !isRole(entry));
  const oneRun = verified_claims.some((claim) => /^(run|pipeline|job|build)(_id)?$/.test(claim));
  const facts = [
    ["Name", name], ["Login method", `auth/${auth_mount}`], ["Role", claims?.role_name],
    ...entries.map(([claim, value]) => [verified_claims.includes(claim) ? claim : `${claim} (not verified)`, value]),
  ];
  const tag = sources[auth_type]
    ? html`<${Tag} tone=${login_status === "pinned" ? "good" : undefined}>${sources[auth_type]}<//>`
    : html`<${Tag} tone="warn">Claims not verified<//>`;

  return html`
    ${login_status === "changed" && html`
      <${Notice} tone="bad">
        <b>The requester's login settings have changed.</b> Someone edited its auth method or role, so find out why
        ${" "}before you trust these details.
      <//>`}
    <${Section} title="Requested by" about=${tag}>
      <dl class="origin">
        ${facts.map(([label, value]) => html`
          <div><dt><${Text} value=${label} /></dt><dd><${Text} value=${value} /></dd></div>`)}
        ${login_fingerprint && html`<div><dt>Login fingerprint</dt><dd>${login_fingerprint}</dd></div>`}
      </dl>
      ${open && html`
        <p class="foot">
          ${loginStatuses[login_status]}${" "}
          ${same_token ? "Only the token that asked can use the approval."
            : oneRun ? "Any login from this run can use the approval."
            : html`
              <span class="warn">This login names no run, so an approval covers every login with these details.</span>`}
          ${oneRun && " Signet knows the job, but not the person who started it."}
        </p>`}
    <//>`;
}

const RequesterChange = ({ rule, requester_settings }) => html`
  <${Notice} tone="warn">
    <b>This changes who can ask and sign.</b>
    ${!rule.requester_role ? " Any login will be able to ask for signatures."
      : requester_settings ? " Check the settings below, because whoever controls that login can pose as the job."
      : " Don't approve this request: the job's settings have changed since it was made, so Signet can't show them."}
    ${!rule.same_token && " Another login with the job's details will be able to use its approval."}
  <//>
  ${requester_settings && html`
    <${Section} title="Proposed requester settings">
      <${Facts} rows=${Object.entries(requester_settings).sort()} />
    <//>`}`;

const RuleChange = ({ approval, current }) => html`
  ${approval.remove_rule && html`
    <${Notice} tone="warn"><b>This removes the approval rule.</b> The key will then sign without anyone's approval.<//>`}
  ${approval.changes_login && html`
    <${Notice} tone="bad">
      <b>This changes how approvers log in.</b> Whoever controls the new auth method, role, or identity provider
      ${" "}can approve in anyone's name.
      ${approval.login_settings ? " Check the login settings below before you approve."
        : " Don't approve this request: the settings have changed since it was made, so Signet can't show them."}
    <//>`}
  ${approval.login_settings && html`
    <${Section} title="Proposed login settings"><${Facts} rows=${Object.entries(approval.login_settings).sort()} /><//>`}
  ${approval.changes_requester && html`<${RequesterChange} ...${approval} />`}
  <div class="halves">
    ${approval.rule && html`<${Section} title="Proposed rule"><${Rule} rule=${approval.rule} /><//>`}
    ${current && html`<${Section} title="Current rule"><${Rule} rule=${current} /><//>`}
  </div>`;

const AnyInput = ({ signatures, signatures_used = 0 }) => html`
  <${Section} title="What will be signed" about="${signatures_used} of ${count(signatures, "signature")} used">
    <${Notice} tone="warn">
      <b>You are approving a job, not specific files.</b> Its signing tool computes the digests later, so you
      ${" "}can't compare them. Check the run before you approve.
    <//>
  <//>`;

const NextVersion = ({ next_kid }) => html`
  <${Section} title="What will be adopted">
    <${Facts} rows=${[["Key ID", html`<code class="kid"><${Text} value=${next_kid} /></code>`]]} />
    <${Notice} tone="warn">
      <b>Confirm this key ID with the people who run the device.</b> Anyone who has the device's PIN or a copy of the
      ${" "}key can sign without approval, and Signet can't prove where the key was generated.
    <//>
  <//>`;

function Page({ approval, at, session, reload }) {
  const { mount, key: name, state } = approval, keyAt = kinds.key.at(mount, name), listAt = requestsPath(approval);
  const ruleAt = keyAt + "/approval-rule", applied = [state === "applied"];
  const { data: key, lacks } = usePermitted([keyAt, "read"], (signal) => get(keyAt, { limit: 1 }, signal), applied);
  const alone = usePermitted([ruleAt, "read"], lacks && ((signal) => get(ruleAt, {}, signal)), applied);
  const rule = key?.approval_rule ?? alone.data;
  const others = usePermitted([listAt, "read"], (signal) => get(listAt, {}, signal)).data?.requests
    .filter((one) => one.id !== approval.id).slice(0, 5);
  const expiry = isOpen(approval) ? ` Expires ${relative(approval.expire_time)}.` : "";
  return html`
    <${Heading} title=${capital(wishOf(approval))} crumb=${crumb} tag=${html`<${RequestState} ...${approval} />`}
      about="Requested ${relative(approval.creation_time)}.${expiry}" />
    <div class="columns">
      <div class="column">
        <${Requester} ...${approval} open=${isOpen(approval)} />
        <${Section} title="Reason" about="Written by the requester, not verified">
          <p class="quote"><${Text} value=${approval.reason} /></p>
        <//>
        ${approval.digests && / \[OpenPGP [^\]]+\]$/.test(approval.reason) && html`
          <${Notice}>
            According to its reason, this request is for an OpenPGP signature, whose digest differs from the file's.
            ${" "}To compare the file, use <code>signet approval approve --file</code>.
          <//>`}
        ${approval.digests ? html`<${Digests} digests=${approval.digests} />`
          : approval.signatures ? html`<${AnyInput} ...${approval} />`
          : approval.next_kid ? html`<${NextVersion} ...${approval} />`
          : html`<${RuleChange} approval=${approval} current=${rule} />`}
        ${others?.length > 0 && html`
          <${Section} class="wide-only" title="Other requests for this key"><${Requests} requests=${others} /><//>`}
      </div>
      <div class="column">
        <${Decision} approval=${approval} rule=${rule} at=${at} session=${session} reload=${reload} />
        <${Section} title="Key" tools=${html`<a href=${href("approvals", { mount, key: name })}>All requests</a>`}>
          <${Facts} rows=${[
            ["Name", link(kinds.key.label(mount, name), { mount, key: name }, "keys")], ["Version", approval.key_version],
            ["Type", key && typeName(key)], ["Owner", key?.owner],
          ]} />
        <//>
      </div>
    </div>`;
}

export function RequestPage({ mount, name, id, session }) {
  const at = requestsPath({ mount, key: name }) + path`/${id}`;
  const read = usePermitted([at, "read"], (signal) => get(at, {}, signal), [], {}), gone = read.error?.status === 404;
  useTop();
  return html`
    ${(gone || !read.data) && html`<${Heading} title="Request" crumb=${crumb} />`}
    ${gone ? html`
      <${Nothing} title="Request not found">Check the link. Old requests are kept only in the audit log.<//>` : html`
      <${Loaded} from=${read}>
        ${(approval) => html`<${Page} ...${{ approval, at, session }} reload=${read.reload} />`}
      <//>`}`;
}
