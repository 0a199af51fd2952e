// The keys of a mount.
import { Loaded, Needs, Problem, usePermitted } from "../../parts/actions.js";
import { get, path } from "../../parts/api.js";
import { verbatim } from "../../parts/controls.js";
import { lastUsed, lastWeek, requestsIn, useCounts } from "../../parts/counts.js";
import { Heading } from "../../parts/frame.js";
import { html, useMemo } from "../../parts/html.js";
import { Choice, Nothing, Table, Tabs } from "../../parts/layout.js";
import { Deleted, Find, Pages, Restored, useListing } from "../../parts/listing.js";
import { go, href } from "../../parts/route.js";
import { Text, number } from "../../parts/text.js";
import { Bars, Incomplete } from "../../parts/usage.js";
import { CreateKey, ImportKey } from "./create.js";
import { KeyStatus, creationOf, rotationOf, tagsOf, typeName, versionsOf } from "./describe.js";

// Each view has a label, and says which rows it shows.
const views = new Map([
  ["", ["All", () => true]],
  ["signing", ["Signing", ({ info }) => info?.supports_signing]],
  ["encryption", ["Encryption", ({ info }) => info?.supports_encryption]],
  ["hmac", ["HMAC", ({ info }) => info?.type === "hmac"]],
  ["unused", ["Unused", ({ unused }) => unused]],
  ["deleted", ["Deleted"]],
]);

const columns = [
  "Name", "Type", "Owner", ["Tags", "optional"], ["Rotation", "optional"],
  ["Requests (7 days)", "number optional"], ["Last used", "number"],
];

// A caller who may not list the mounts types a path.
function Mount({ mount }) {
  const { data, busy } = usePermitted(["sys/mounts", "read"], (signal) => get("sys/mounts", {}, signal));
  const open = (to) => go("keys", { mount: to.trim() });
  const paths = Object.entries(data ?? {}).flatMap(([at, { type }]) => type === "transit" ? at.slice(0, -1) : []);
  const options = [...new Set([...paths, mount])].sort().map((at) => [at, `Mount: ${at}`]);
  return data || busy ? html`
    <span class="small muted wide-only"><${Text} value=${data?.[mount + "/"]?.description} fold=${60} /></span>
    <${Choice} label="Mount" options=${options} value=${mount} onChange=${open} />` : html`
    <label class="check nowrap">
      Mount<input key=${mount} class="input" defaultValue=${mount} onChange=${(e) => open(e.target.value)} ...${verbatim} />
    </label>`;
}

function Filter({ label, name, values, filters }) {
  const options = [...new Set([...values, filters[name]])].filter(Boolean).sort();
  return options.length > 0 && html`
    <${Choice} label=${label} options=${[["", `Any ${name}`], ...options]} value=${filters[name] ?? ""}
      onChange=${(value) => go("keys", { ...filters, [name]: value }, { replace: true })} />`;
}

const Row = ({ name, info, groups, counts, filters }) => html`
  <tr>
    <th scope="row">
      <a class="name" data-row href=${href("keys", { ...filters, key: name })}><${Text} value=${name} /></a>
      ${info && html`<${KeyStatus} info=${info} /><small><${Text} value=${info.description} fold=${100} /></small>`}
    </th>
    ${!info ? html`<td colspan="6" class="muted">Open it for details</td>` : html`
      <td class="nowrap">${typeName(info)}</td>
      <td>${info.owner && html`<${Text} value=${info.owner} fold=${60} />`}</td>
      <td class="optional muted"><${Text} value=${tagsOf(info).join(", ")} fold=${60} /></td>
      <td class="optional nowrap ${info.auto_rotate_period ? "" : "muted"}">${rotationOf(info)}</td>
      <td class="number optional">
        ${counts && html`
          ${counts.missing.length > 0 && "≥ "}${number(requestsIn(groups))}
          <${Bars} counts=${{ ...counts, groups }} />`}
      </td>
      <td class="number ${groups.length ? "" : "muted"}" data-label="Last used">
        ${lastUsed(counts, groups, creationOf(info))}
      </td>`}
  </tr>`;

/**
 * Counts the uses of each key. Requests to issuers also use keys of transit/, to encrypt their JWTs. Each query names
 * its mount, because only then does the server report that the mount has moved.
 */
function useUses(mount) {
  const query = { outcome: "ok", mount, by: "mount,key,fields.encrypted_key,outcome", timed: true };
  const counts = useCounts(lastWeek, query, ...mount === "transit" ? [{ ...query, mount: "jwt" }] : []);
  const nameOf = ({ values: [at, key, encrypting] }) => at === mount ? key : encrypting;
  return { counts, uses: useMemo(() => Map.groupBy(counts.data?.groups ?? [], nameOf), [counts.data]) };
}

export function KeyList({ mount, filters }) {
  const at = path`${mount.split("/")}/keys`, view = views.has(filters.show) ? filters.show : "";
  const filtered = view || filters.owner || filters.tag;
  const listing = useListing(at, filters, filtered ? 1000 : 100);
  const { counts, uses } = useUses(mount);
  const counted = counts.data?.missing.length === 0;
  const rows = (listing.data ?? []).filter(({ info }) => !info?.issuer)
    .map((row) => ({ ...row, groups: uses.get(row.name) ?? [], unused: counted && !uses.has(row.name) }));
  const matching = rows.filter(({ info }) =>
    (!filters.owner || info?.owner === filters.owner) && (!filters.tag || tagsOf(info).includes(filters.tag)));
  const whole = listing.data && !listing.partial && rows.every((row) => row.info);
  const tabs = [...views].map(([show, [label, shows]]) => ({
    label, link: href("keys", { ...filters, show, after: "" }), current: show === view,
    total: whole && shows && (counted || show !== "unused") ? matching.filter(shows).length : undefined,
  }));
  const table = () => {
    const shown = matching.filter(views.get(view)[1]);
    if (view === "unused" && !counted) {
      return html`<${Nothing} title="Not checked">This list needs complete usage numbers.<//>`;
    }
    if (!shown.length) {
      return html`<${Nothing} title=${filtered || filters.find || listing.partial ? "No matching keys" : "No keys yet"} />`;
    }
    return html`
      <${Table} class="key-list" columns=${columns}>
        ${shown.map((row) => html`<${Row} key=${row.name} ...${row} counts=${counts.data} filters=${filters} />`)}
      <//>`;
  };
  const suspended = rows.some(({ info }) => info && versionsOf(info).some((v) => v.state === "suspended"));
  return html`
    <${Heading} title="Keys"><${ImportKey} mount=${mount} /><${CreateKey} mount=${mount} /><//>
    <${Tabs} label="Kind of key" tabs=${tabs} />
    ${view === "deleted" ? html`<${Deleted} at=${at} kind="key" mount=${mount} />` : html`
      <div class="stack">
        <div class="row toolbar">
          <${Find} screen="keys" label="Find a key" field="key" filters=${filters} listing=${listing} />
          <${Filter} label="Owner" name="owner" values=${rows.map((row) => row.info?.owner)} filters=${filters} />
          <${Filter} label="Tag" name="tag" values=${rows.flatMap((row) => tagsOf(row.info))} filters=${filters} />
          <span class="spacer wide-only" /><${Mount} mount=${mount} />
        </div>
        ${suspended && html`<${Restored} mount=${mount} />`}
        <${Incomplete} of=${[counts]} /><${Problem} error=${counts.error} />
        <${Loaded} from=${listing}>${table}<//>
        <${Pages} screen="keys" filters=${filters} listing=${listing} />
        <p class="small muted" aria-busy=${counts.busy}>
          ${filtered && !whole && "Filters cover only the keys on this page that you can read. "}
          Keys that sign JWTs are under <a href=${href("issuers")}>Issuers</a>.
          ${counts.lacks ? html` Usage isn't shown. <${Needs} lacks=${counts.lacks} />`
            : " Usage comes from the last 7 days of the audit log."}
        </p>
      </div>`}`;
}
