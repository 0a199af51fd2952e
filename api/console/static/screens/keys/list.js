// The keys of one mount, for a caller who can't read the inventory.
import { Loaded, Needs, usePermitted } from "../../parts/actions.js";
import { get, path } from "../../parts/api.js";
import { verbatim } from "../../parts/controls.js";
import { lastWeek, useCounts } from "../../parts/counts.js";
import { Heading } from "../../parts/frame.js";
import { html } from "../../parts/html.js";
import { lastCounted } from "../../parts/inventory.js";
import { Choice, Nothing, Tabs } from "../../parts/layout.js";
import { Deleted, Find, Pages, Restored, useListing } from "../../parts/listing.js";
import { go, href } from "../../parts/route.js";
import { Text } from "../../parts/text.js";
import { Incomplete } from "../../parts/usage.js";
import { AddKey } from "./create.js";
import { rotationOf, statusOf, tagsOf, versionsOf } from "./describe.js";
import { GrantedKeys } from "./granted.js";
import { Filter, KeyTable, basicColumns } from "./table.js";

// Each view has a label, and says which keys it shows.
const views = new Map([
  ["", ["All", () => true]],
  ["signing", ["Signing", (key) => key.supports_signing]],
  ["encryption", ["Encryption", (key) => key.supports_encryption]],
  ["hmac", ["HMAC", (key) => key.type === "hmac"]],
  ["deleted", ["Deleted"]],
]);

/**
 * Counts the uses of each key. Requests to issuers also use keys of transit/, to encrypt their JWTs. Each query names
 * its mount, because only then does the server report that the mount has moved.
 */
function useKeyCounts(mount) {
  const query = { outcome: "ok", mount, by: "mount,key,fields.encrypted_key" };
  return useCounts(lastWeek, query, ...mount === "transit" ? [{ ...query, mount: "jwt" }] : []);
}

function columnsOf(mount, counts) {
  const columns = [...basicColumns, { title: "Rotation", label: "Rotation", cell: (key) => key.rotation }];
  if (!counts) return columns;

  const uses = Map.groupBy(counts.groups, ({ values: [at, key, encrypting] }) => at === mount ? key : encrypting);
  const cell = (key) => lastCounted(counts, uses.get(key.name));
  return [...columns, { title: "Last used", label: "Last used", look: "number", cell }];
}

/** Returns the paths of the transit engines in the data of sys/mounts. */
export const transitMounts = (mounts) =>
  Object.entries(mounts ?? {}).flatMap(([at, { type }]) => type === "transit" ? at.slice(0, -1) : []);

// A caller who may not list the mounts types a path.
function Mount({ mount }) {
  const { data, busy } = usePermitted(["sys/mounts", "read"], (signal) => get("sys/mounts", {}, signal));
  const open = (to) => go("keys", { mount: to.trim() });
  const options = [...new Set([...transitMounts(data), mount])].sort().map((at) => [at, `Mount: ${at}`]);
  return data || busy ? html`
    <span class="small muted wide-only"><${Text} value=${data?.[mount + "/"]?.description} fold=${60} /></span>
    <${Choice} label="Mount" options=${options} value=${mount} onChange=${open} />` : html`
    <label class="check nowrap">
      Mount<input key=${mount} class="input" defaultValue=${mount} onChange=${(e) => open(e.target.value)} ...${verbatim} />
    </label>`;
}

function sorted(keys, sort = "") {
  const [, minus, field] = /^(-?)(name|type|owner)$/.exec(sort) ?? [];
  return field ? keys.toSorted((a, b) => (a[field] ?? "").localeCompare(b[field] ?? "") * (minus ? -1 : 1)) : keys;
}

export function KeyList({ mount, filters, granted, lacksInventory }) {
  const at = path`${mount.split("/")}/keys`, view = views.has(filters.show) ? filters.show : "";
  const filtered = view || filters.owner || filters.tag;
  const listing = useListing(at, filters, filtered || filters.sort ? 1000 : 100);
  const counts = useKeyCounts(mount);
  const columns = columnsOf(mount, counts.data);
  const keys = (listing.data ?? []).filter(({ info }) => !info?.issuer)
    .map(({ name, info }) => ({ name, ...info, ...info && { ...statusOf(info), rotation: rotationOf(info) } }));
  const matching = keys.filter((key) =>
    (!filters.owner || key.owner === filters.owner) && (!filters.tag || tagsOf(key).includes(filters.tag)));

  const whole = listing.data && !listing.partial && keys.every((key) => key.type);
  const tabs = [...views].map(([show, [label, shows]]) => ({
    label, link: href("keys", { ...filters, show, after: "" }), current: show === view,
    total: whole && shows ? matching.filter(shows).length : undefined,
  }));
  const table = () => {
    const shown = matching.filter(views.get(view)[1]);
    if (!shown.length) {
      return html`<${Nothing} title=${filtered || filters.find || listing.partial ? "No matching keys" : "No keys yet"} />`;
    }
    return html`<${KeyTable} rows=${sorted(shown, filters.sort)} columns=${columns} filters=${filters} />`;
  };
  const suspended = keys.some((key) => versionsOf(key).some((v) => v.state === "suspended"));

  return html`
    <${Heading} title="Keys"><${AddKey} mount=${mount} /><//>
    ${!listing.lacks && html`<${Tabs} label="Kind of key" tabs=${tabs} />`}
    ${view === "deleted" ? html`<${Deleted} at=${at} kind="key" mount=${mount} />` : html`
      <div class="stack">
        <div class="row toolbar">
          <${Find} screen="keys" label="Find a key" field="key" filters=${filters} listing=${listing} />
          <${Filter} label="Owner" name="owner" values=${keys.map((key) => key.owner)} filters=${filters} />
          <${Filter} label="Tag" name="tag" values=${keys.flatMap(tagsOf)} filters=${filters} />
          <span class="spacer wide-only" /><${Mount} mount=${mount} />
        </div>
        ${listing.lacks ? html`<${GrantedKeys} keys=${granted} find=${filters.find} lacks=${listing.lacks} />` : html`
          ${suspended && html`<${Restored} mount=${mount} />`}
          <${Incomplete} of=${[counts]} />
          <${Loaded} from=${listing}>${table}<//>
          <${Pages} screen="keys" filters=${filters} listing=${listing} />
          <p class="small muted">
            ${(filtered || filters.sort) && !whole && "Filters and sorting cover only the keys on this page that you can read. "}
            Keys that sign JWTs are under <a href=${href("issuers")}>Issuers</a>.
            ${" "}The full inventory and its export aren't available. <${Needs} lacks=${lacksInventory} />
          </p>`}
      </div>`}`;
}
