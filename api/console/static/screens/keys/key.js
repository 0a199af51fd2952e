// The page of a key, and its actions.
import { ActionDialog, Loaded, command, usePermitted, useRights } from "../../parts/actions.js";
import { get } from "../../parts/api.js";
import { Button, Notice, Section, Tag } from "../../parts/controls.js";
import { lastMonth, useCounts } from "../../parts/counts.js";
import { RotateDeviceKey, adoptionFlags, storageColumn } from "../../parts/device.js";
import { Form } from "../../parts/form.js";
import { Heading, useTop } from "../../parts/frame.js";
import { html } from "../../parts/html.js";
import { useKeyUsage } from "../../parts/inventory.js";
import * as kinds from "../../parts/kinds.js";
import { Restored, mountFlag } from "../../parts/listing.js";
import { Menu } from "../../parts/menu.js";
import { href } from "../../parts/route.js";
import { Text, number, visible } from "../../parts/text.js";
import { dateOf, dateTime, duration } from "../../parts/time.js";
import { Meter } from "../../parts/usage.js";
import { StateDialog, Versions, canCompromise, useChange } from "../../parts/versions.js";
import { WhoHasAccess } from "../access/who.js";
import { Rule } from "../approvals/words.js";
import { KeyStatus, mayRotate, statusOf, stopOf, verbsOf, versionsOf } from "./describe.js";
import { CompromiseKey, DeleteKey, RequireApproval } from "./dialogs.js";
import { KeyDetails, KeyUsage, PublicJWKS, PublicKey } from "./panels.js";
import { KeyFromInventory } from "./summary.js";
import { UseWith } from "./snippets.js";
import { TestKey, operationPath, operationsOf } from "./test.js";

export function Key({ mount, name, filters }) {
  const at = kinds.key.at(mount, name);
  const read = usePermitted([at, "read"], (signal) => get(at, { limit: 50 }, signal), [], {});
  const crumb = ["Keys", href("keys", { ...filters, key: "" })];
  const gone = read.error?.status === 404 || read.data && !read.data.version_info;
  useTop();
  const page = (key) => key.issuer
    ? html`<p>This key belongs to the issuer <a href=${href("issuers", { issuer: key.issuer })}>${key.issuer}</a>.</p>`
    : html`<${Page} info=${key} mount=${mount} at=${at} crumb=${crumb} reload=${read.reload} />`;
  return html`
    ${(gone || !read.data || read.data.issuer) && html`<${Heading} title=${visible(name)} crumb=${crumb} />`}
    ${read.lacks && html`<${KeyFromInventory} mount=${mount} name=${name} lacks=${read.lacks} />`}
    ${gone ? html`
      <${Notice} tone="warn">There is no key <b><${Text} value="${mount}/${name}" /></b>. It may have been deleted.<//>`
      : !read.lacks && html`<${Loaded} from=${read}>${page}<//>`}`;
}

function nextRotation(key, latest) {
  if (latest.state === "pending") return `Version ${latest.version} takes over after its lead time`;
  if (key.device) return "To rotate, adopt the next device key";
  if (!mayRotate(key)) return "To rotate, import the next version";
  if (key.auto_rotate_period) {
    return `Next rotation on ${dateOf(+new Date(latest.created) + key.auto_rotate_period * 1000)}`;
  }
  return latest.encryption_limit ? "Rotates at half of its encryption limit" : "No rotation scheduled";
}

// Nodes reserve encryptions in blocks, so the count is an upper bound.
const encryptions = ({ encryptions: used, encryption_limit: limit }) => !limit ? "Not counted" : html`
  <span class="small">${used ? "at most " : ""}${number(used)} of ${(limit / 1e9).toFixed(2)} billion</span>
  <${Meter} share=${used / limit} tone=${used >= limit / 2 ? "refused" : "ok"} />`;

const columnsOf = (key) => ({
  ...key.supports_signing && {
    "Key ID": (v) => html`<code class="kid clipped"><${Text} value=${key.keys[v.version].kid} /></code>`,
  },
  ...key.supports_encryption && { Encryptions: encryptions },
  ...storageColumn(versionsOf(key)),
  Created: (v) => html`<time class="nowrap" title="${dateTime(v.created)} UTC">${dateOf(v.created)}</time>`,
});

function Page({ info: key, mount, at, crumb, reload }) {
  const { name, rotation_lead_time: lead } = key;
  const uses = Object.keys(operationsOf(key)).map((verb) => operationPath(mount, verb, name));
  const lacks = useRights([...["", "/rotate", "/state", "/config", "/approval-rule"].map((end) => at + end), ...uses]);
  const counts = useCounts(lastMonth, { mount, key: name, by: "caller,outcome", timed: true });
  const used = useKeyUsage(mount, name, key.latest_version, counts.reload);
  const change = useChange(reload), { open, setOpen } = change;
  const versions = versionsOf(key), latest = versions.at(-1), pending = latest.state === "pending", stop = stopOf(key);
  const [make, check] = verbsOf(key).map((verb) => verb === "hmac" ? "make HMACs" : verb);

  const item = (label, dialog, missing, more) =>
    ({ label, lacks: missing, run: () => setOpen({ [dialog]: true }), ...more });
  const edit = item("Edit settings", "edit", lacks(at + "/config", "update"));
  const menu = [
    edit,
    key.supports_signing && !key.derived && !key.approval_rule &&
      item("Require approval…", "rule", lacks(at + "/approval-rule", "update", "sudo")),
    mayRotate(key) && !pending && item("Rotate now…", "rotate", lacks(at + "/rotate", "update"), { key: "r" }),
    key.device && !pending && item("How to rotate…", "adopt"),
    versions.some(canCompromise) &&
      item("Mark as compromised…", "compromise", lacks(at + "/state", "update"), { danger: true }),
    item("Delete key…", "delete", lacks(at, "delete"), { danger: true }),
  ];
  const shared = { info: key, mount, at, change, lacks, onClose: () => setOpen() };

  return html`
    <${Heading} title=${name} crumb=${crumb} about=${key.description && html`<${Text} value=${key.description} lines />`}
      tag=${html`${!stop && html`<${Tag} tone="good">Active<//>`}<${KeyStatus} ...${statusOf(key)} />`}>
      <${Button} onClick=${() => setOpen({ test: true })}>Test key<//>
      <a class="button primary" href=${href("grant", { mount, key: name })}>Grant access</a>
      <${Menu} items=${menu} />
    <//>
    ${change.notice}
    ${stop && html`
      <${Notice} tone="warn">The key cannot ${make} now: its current version, ${key.default_version}, is ${stop}.<//>`}
    ${versions.some((v) => v.state === "suspended") && html`<${Restored} key=${stop} mount=${mount} name=${name} />`}
    <div class="columns">
      <div class="column">
        <${UseWith} info=${key} mount=${mount} />
        <${WhoHasAccess} of=${{ mount, key: name }} check=${uses[0]} />
        <${Versions} versions=${versions} current=${key.default_version}
          about=${nextRotation(key, latest)} columns=${{ ...columnsOf(key), "Last used": used.column }} note=${used.note}
          total=${key.latest_version - Math.max(key.min_available_version, 1) + 1}
          lacks=${lacks(at + "/state", "update")} onMove=${(move) => setOpen({ move })} />
      </div>
      <div class="column">
        ${key.supports_signing && html`<${PublicKey} info=${key} versions=${versions} />`}
        ${key.public_jwks && html`<${PublicJWKS} at=${at} />`}
        <${KeyUsage} counts=${counts} mount=${mount} name=${name} />
        <${KeyDetails} info=${key} mount=${mount} usage=${used.usage} counts=${counts.data}
          onEdit=${!edit.lacks && edit.run} />
        ${key.approval_rule && html`
          <${Section} title="Approval rule"
            tools=${html`<a href=${href("approvals", { mount, key: name })}>View requests</a>`}>
            <${Rule} rule=${key.approval_rule} />
            <p><a href=${href("audit", { history: "approval-rule", name: `${mount}/${name}` })}>History</a></p>
          <//>`}
      </div>
    </div>
    ${open?.test && html`<${TestKey} ...${shared} onClose=${() => (setOpen(), used.recount())} />`}
    ${open?.rule && html`<${RequireApproval} ...${shared} />`}
    ${open?.compromise && html`<${CompromiseKey} ...${shared} />`}
    ${open?.delete && html`<${DeleteKey} ...${shared} />`}
    ${open?.edit && html`
      <${Form} kind=${kinds.key} parent=${mount} name=${name} onClose=${shared.onClose}
        onDone=${() => (setOpen(), reload())} />`}
    ${open?.rotate && html`
      <${ActionDialog} title="Rotate ${name}" confirm="Rotate"
        command=${command`signet key rotate ${name} ${mountFlag(mount)}`}
        ...${change.dialog(at + "/rotate", {}, "The key has a new version.")}>
        <p>
          The new version will ${make} ${lead ? `after a lead time of ${duration(lead)}` : "immediately"}.
          ${" "}Active and retired older versions still ${check}.
          ${(key.type === "hmac" || key.convergent_encryption) &&
            " New results won't match a search index, so clients that search one must set key_version first."}
        </p>
      <//>`}
    ${open?.adopt && html`
      <${RotateDeviceKey} name=${name} needsApproval=${!!key.approval_rule} onClose=${shared.onClose}
        command=${command`signet key import-version ${name} ${adoptionFlags(key.device)} ${mountFlag(mount)}`} />`}
    ${open?.move && html`
      <${StateDialog} change=${change} at=${at + "/state"} version=${open.move} back=${["active", "retired"]}
        commandFor=${(state, reason) =>
          command`signet key state ${name} ${open.move.version} ${state} ${reason} ${mountFlag(mount)}`}>
        Signet won't ${check} anything that this version made.
        ${open.move.version === key.default_version && html`
          ${" "}<b>The key cannot ${make} until ${pending ? `version ${latest.version} becomes active`
            : "you rotate it"}.</b>`}
      <//>`}`;
}
