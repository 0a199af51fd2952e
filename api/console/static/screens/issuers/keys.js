// The transit keys of a mount.
import { Command, command, Loaded } from "../../parts/actions.js";
import { get, path, useLoad } from "../../parts/api.js";
import { Box, Field, Tag } from "../../parts/controls.js";
import { Edit } from "../../parts/form.js";
import { html, useEffect, useState } from "../../parts/html.js";
import * as kinds from "../../parts/kinds.js";
import { go, href } from "../../parts/route.js";
import { number, Text } from "../../parts/text.js";
import { duration } from "../../parts/time.js";
import { Deleted, Find, mountFlag, Pages, Restored, useListing } from "./listing.js";
import { State } from "./versions.js";

export const mountOf = (filters) => filters.mount?.replace(/^\/|\/$/g, "") || "transit";

export function Keys({ filters }) {
  const mount = mountOf(filters);
  const at = path`${mount.split("/")}/keys`;
  const listing = useListing(at, filters, 100);
  const mounts = useLoad((signal) => get("sys/mounts", {}, signal), [], { once: true });
  const description = mounts.data?.[mount + "/"]?.description;
  const suspended = listing.rows?.some(({ info }) => info && versionsOf(info).some((v) => v.state === "suspended"));
  return html`
    <p class="lead">Open a key to use it, to copy its public half, or to see what its next rotation will do.</p>
    ${suspended && html`<${Restored} mount=${mount} />`}
    <${Box} title="Transit keys" tools=${description && html`<span class="muted"><${Text} value=${description} /></span>`}>
      <div class="pad row">
        <${Mount} mount=${mount} mounts=${mounts} />
        <${Find} label="Find a key" field="key" filters=${{ ...filters, mount }} listing=${listing} />
        <span class="spacer" /><${Pages} filters=${{ ...filters, mount }} listing=${listing} />
        <div class="beside-field"><${Edit} look="primary" kind=${kinds.key} parent=${mount} onDone=${(key) => go("issuers", { mount, key })}>New key…<//></div>
      </div>
      <${Loaded} from=${{ data: listing.rows, error: listing.error }}>${(rows) => listing.empty ? html`
        <div class="pad stack"><p>This mount has no keys.</p><${Command} text=${command`signet key create web --type ecdsa-p256 ${mountFlag(mount)}`} /></div>` : html`
        <table class="cards">
          <thead><tr><th>Key</th><th>Type</th><th>Newest versions</th><th>Rotation</th><th>Owner and tags</th><th>Encryptions</th></tr></thead>
          <tbody>${rows.map((row) => html`<${Row} key=${row.name} ...${row} filters=${{ ...filters, mount }} />`)}</tbody>
        </table>`}<//>
    <//>
    ${listing.rows && html`<${Deleted} at=${at} kind="key" mount=${mount} />`}`;
}

// A caller who may not list the mounts types a path.
function Mount({ mount, mounts }) {
  const [typed, setTyped] = useState(mount);
  useEffect(() => setTyped(mount), [mount]);
  const open = (to) => go("issuers", { mount: to || "transit" });
  const paths = Object.entries(mounts.data ?? {}).flatMap(([at, { type }]) => type === "transit" ? at.slice(0, -1) : []);
  return mounts.error
    ? html`<form onSubmit=${(e) => (e.preventDefault(), open(typed.trim()))}><${Field} label="Mount" value=${typed} onChange=${setTyped} /></form>`
    : html`<${Field} label="Mount" options=${[...new Set([...paths, mount])].sort()} value=${mount} onChange=${open} />`;
}

function Row({ name, info, filters }) {
  const versions = info ? versionsOf(info) : [];
  const current = versions.find((v) => v.version === info.default_version);
  return html`
    <tr>
      <th scope="row"><a href=${href("issuers", info?.issuer ? { issuer: info.issuer } : { ...filters, key: name })} data-row><${Text} value=${name} /></a></th>
      ${!info ? html`<td colspan="5" class="muted">Open it for details</td>` : html`
        <td><code>${kinds.keyTypeOf(info)}</code></td>
        <td>${versions.map((v) => html`<${State} ...${v} /> `)}</td>
        <td data-label="Rotation">${info.issuer ? html`<${Tag}>by its issuer<//>`
          : !mayRotate(info) ? "by import" : info.auto_rotate_period ? `every ${duration(info.auto_rotate_period)}` : "manual"}</td>
        <td class="full">${(info.owner || info.tags) && html`<div class="labels">${info.owner && html`<${Text} value=${info.owner} fold=${60} />`}<${Tags} of=${info} most=${4} /></div>`}</td>
        <td data-label="Encryptions">${current && info.supports_encryption && html`<${Usage} ...${current} />`}</td>`}
    </tr>`;
}

export function Tags({ of: { tags = {} }, most = Infinity }) {
  const all = Object.entries(tags);
  return html`
    ${all.slice(0, most).map(([name, value]) => html` <${Tag}><${Text} value=${value ? `${name} = ${value}` : name} fold=${60} /><//>`)}
    ${all.length > most && html` <span class="small muted">and ${all.length - most} more</span>`}`;
}

export const mayRotate = (key) => !key.imported_key || key.imported_key_allow_rotation;

/** Returns a key's versions, oldest first. `limit` names what restricts a version beyond its state. */
export const versionsOf = (key) => Object.entries(key.version_info ?? {}).map(([n, info]) => ({
  ...info, version: +n, created: key.keys[n].creation_time ?? key.keys[n] * 1000,
  limit: ["active", "retired"].includes(info.state) && (n < key.min_decryption_version ? "below the minimum"
    : info.encryptions >= info.encryption_limit ? "exhausted" : key.keys[n].public_only && "only a public key"),
}));

// Nodes reserve encryptions in blocks, so the count is an upper bound.
export const Usage = ({ encryptions: used, encryption_limit: limit }) => !limit ? "not counted" : html`
  <span class="small">${used ? "at most " : ""}${number(used)} of ${(limit / 1e9).toFixed(2)} billion</span>
  <div class="usage ${used >= limit / 2 ? "warn" : ""}"><div style="width: ${Math.min(100, 100 * used / limit)}%" /></div>`;
