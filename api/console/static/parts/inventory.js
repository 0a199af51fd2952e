// Reads the key inventory, and shows what it says about usage. Only the server decides whether a key is unused.
import { Needs, Problem, useRights } from "./actions.js";
import { useLoad } from "./api.js";
import { Button, Notice, Tag } from "./controls.js";
import { html, useState } from "./html.js";
import { readPage } from "./pages.js";
import { Text, count, number } from "./text.js";
import { Time, now, relative } from "./time.js";

/**
 * @typedef {{ requests: number, items: number, last: string }} Tally
 * @typedef {{
 *   status: string, requests: number, last?: string, reason?: string, rejected?: Tally, possibly_rejected?: Tally,
 * }} Usage
 * @typedef {Record<string, any>} Fields A query, or an object of the API.
 * @typedef {{ data?: Fields, error?: Error, lacks?: object, busy: boolean, percent: number, reload: () => void }} Count
 */

export const inventoryPath = "sys/audit/inventory";
export const countPath = "sys/audit/count";
export const defaultDays = 90;

// Counting by version reads each record of the key, so for a busier key, it waits for a click.
const mostRequestsToScan = 200_000;

export const idleIsNotUnneeded =
  "Stored data and backups may still need a key or version that has had no recent requests.";

/**
 * Continues until the server has finished counting.
 * @param {Fields} query
 * @param {AbortSignal} signal
 * @param {(percent: number) => void} [onProgress]
 * @returns {Promise<Fields>}
 */
export async function readInventory(query, signal, onProgress) {
  let after = "";
  for (;;) {
    const page = await readPage("inventory", { ...query, keys_only: true, after }, signal);
    if (!page.usage?.next) return page;

    onProgress?.(page.usage.percent ?? 0);
    after = page.usage.next;
  }
}

/**
 * Loads an inventory once, if the caller has permission.
 * @param {Fields | false} query
 * @param {unknown} [revision] The inventory is loaded again when this changes.
 * @returns {Count}
 */
export function useInventory(query, revision) {
  const rights = useRights([inventoryPath, countPath]);
  const needed = query && query.usage ? [inventoryPath, countPath] : [inventoryPath];
  const lacks = needed.map((path) => rights(path, "read", "sudo")).find(Boolean);
  const [percent, setPercent] = useState(0);

  /** @param {AbortSignal} signal */
  const load = async (signal) => {
    setPercent(0);
    if (query && query.find) await new Promise((resume) => setTimeout(resume, 300)); // the user may still be typing
    return readInventory(query || {}, signal, setPercent);
  };

  const wanted = !!query && !lacks;
  const result = useLoad(wanted && rights.known && load, [query, revision], /** @type {Fields} */ ({ once: true }));
  return { ...result, lacks, percent, busy: wanted && !result.data && !result.error };
}

/**
 * @param {Usage | undefined} usage
 * @param {number} [days]
 */
export function lastUsed(usage, days = defaultDays) {
  if (!usage) return "Not checked";
  if (usage.last) return now() - Date.parse(usage.last) < 60_000 ? "Just now" : relative(usage.last);
  if (usage.rejected) return "Only rejections";
  if (usage.status === "never_used") return "Never";
  return usage.status === "unused" ? `Not in ${days} days` : "Unknown";
}

/**
 * Like lastUsed, for a caller who can count records but can't read the inventory. It never calls a key unused.
 * @param {Fields | undefined} counts The data of useCounts.
 * @param {Fields[]} [groups] The key's successful uses among them.
 */
export function lastCounted(counts, groups = []) {
  if (!counts) return "Not checked";
  if (!groups.length) return counts.missing.length ? "Unknown" : `None found in ${counts.period.length} days`;

  const { last, requests } = groups.reduce((a, b) => Date.parse(a.last) > Date.parse(b.last) ? a : b);
  return lastUsed({ status: "used", requests, last });
}

/**
 * Marks a key or a version in a table, if requests for it were rejected.
 * @param {{ usage?: Usage }} props
 */
export function RejectedTag({ usage }) {
  const tally = usage?.rejected ?? usage?.possibly_rejected;
  return tally && html`
    <div><${Tag} tone="warn">${usage?.rejected ? "" : "Up to "}${number(tally.items)} rejected<//></div>`;
}

/**
 * Says that clients still need a key or a version, if requests for it were rejected.
 * @param {{ usage?: Usage, subject: string }} props
 */
function StillNeeded({ usage, subject }) {
  const tally = usage?.rejected ?? usage?.possibly_rejected;
  if (!tally) return null;

  const items = tally.items === tally.requests ? "" : `${count(tally.items, "item")} in `;
  const requests = items + count(tally.requests, "request");
  const finding = usage?.rejected
    ? html`<b>${subject} is still needed.</b> Signet rejected ${requests} for it`
    : html`<b>${subject} may still be needed.</b> An earlier release rejected ${requests} for an unrecorded version`;
  return html`${finding}, most recently at <${Time} value=${tally.last} />.${" "}`;
}

/** @param {Count} counted */
const rejectionsNotCounted = ({ data }) =>
  data && !data.usage.counts_rejections && "The node that responded is too old to count rejected requests. ";

/** @param {{ of: Count }} props */
export const Counting = ({ of }) => html`
  <span class="muted" aria-busy="true">Counting usage…${of.percent > 0 && ` ${of.percent}%`}</span>`;

/**
 * @param {Count} counted
 * @param {number} [version]
 * @returns {Usage | undefined}
 */
function usageIn(counted, version) {
  const key = counted.data?.keys[0];
  return version ? key?.versions.find((/** @type {Fields} */ v) => v.version === version)?.usage : key?.usage;
}

/**
 * Counts the usage for the page of a key or an issuer. `column` renders the last use of a version, and `note` goes
 * below the table of versions.
 * @param {string} mount
 * @param {string} key
 * @param {number} latest The key's latest version.
 * @param {() => void} [onRecount]
 */
export function useKeyUsage(mount, key, latest, onRecount) {
  const [asked, setAsked] = useState(false);
  const [round, setRound] = useState(0);
  const single = latest === 1; // the server needs no scan for such a key
  const whole = useInventory({ mount, key, usage: single ? "versions" : "keys" }, [latest, round]);
  const usage = usageIn(whole);

  const needsScan = !single && !!usage;
  const waits = needsScan && usage.requests > mostRequestsToScan && !asked;
  const scan = useInventory(needsScan && !waits && { mount, key, usage: "versions" }, [latest, round]);
  const byVersion = needsScan ? scan : whole;

  /** @type {Fields[]} */
  const versions = byVersion.data?.keys[0]?.versions ?? [];
  const reason = usage?.reason ?? versions.find((v) => v.usage.status === "unknown")?.usage.reason;
  const recount = () => {
    setRound(round + 1);
    onRecount?.();
  };
  const note = html`
    <${Problem} error=${byVersion.error} />
    <p class="pad small muted">
      <${StillNeeded} usage=${usage} subject="A version of this key" />
      ${whole.lacks && html`Usage isn't shown. <${Needs} lacks=${whole.lacks} />`}
      ${byVersion.busy && html`<${Counting} of=${byVersion} />`}
      ${waits && html`<${Button} kind="small" onClick=${() => setAsked(true)}>Check which versions are in use<//>`}
      ${byVersion.data && html`
        Usage covers the ${defaultDays} days up to <${Time} value=${byVersion.data.time} />.${" "}
        ${reason && html`It may be incomplete, because <${Text} value=${reason} />.${" "}`}
        ${rejectionsNotCounted(byVersion)}${idleIsNotUnneeded}${" "}
        <${Button} kind="link" onClick=${recount}>Refresh<//>`}
    </p>`;

  /** @param {{ version: number }} v */
  const column = (v) => {
    const ofVersion = usageIn(byVersion, v.version);
    return html`<span class="nowrap">${lastUsed(ofVersion)}</span><${RejectedTag} usage=${ofVersion} />`;
  };
  return { usage, versions, column, note, recount };
}

/**
 * Shows the last use of a key or a version before a permanent action. It counts again, because the page may be old.
 * @param {{ mount: string, name: string, version?: number }} props
 */
export function LastUse({ mount, name, version }) {
  const counted = useInventory({ mount, key: name, usage: version ? "versions" : "keys" });
  if (counted.busy) return html`<${Notice}><${Counting} of=${counted} /><//>`;

  const usage = usageIn(counted, version);
  const unused = usage?.status === "unused" || usage?.status === "never_used";
  const reason = usage?.reason ?? counted.error?.message;
  return html`
    <${Notice} tone=${unused ? "" : "warn"}>
      <b>Last use${version && ` of version ${version}`}: ${lastUsed(usage)}.</b>${" "}
      ${usage?.last && `It handled ${count(usage.requests, "request")} in the last ${defaultDays} days. `}
      <${StillNeeded} usage=${usage} subject=${version ? "This version" : "This key"} />
      ${reason && html`It may still be in use, because <${Text} value=${reason} />.${" "}`}
      ${rejectionsNotCounted(counted)}${idleIsNotUnneeded}${" "}
      ${counted.lacks && html`<${Needs} lacks=${counted.lacks} />`}
    <//>`;
}
