// Saves the key inventory as a file, in the formats of "signet audit report --keys".
import { Problem } from "../../parts/actions.js";
import { Dialog, Notice, download } from "../../parts/controls.js";
import { html, useEffect } from "../../parts/html.js";
import { Counting, useInventory } from "../../parts/inventory.js";
import { count } from "../../parts/text.js";
import { cellOf } from "../audit/export.js";
import { ageInDays } from "./table.js";

/** @typedef {import("../../parts/inventory.js").Fields} Fields */

/** @param {string} [time] */
const toSecond = (time) => time?.replace(/\.\d+/, "");

/** @param {Fields} key */
const cellsOf = ({ tags = {}, usage, approval_rule: rule, ...key }) => ({
  name: key.name,
  kind: key.kind,
  mount: key.mount,
  type: key.type,
  algorithm: key.algorithm,
  quantum_safe: key.quantum_safe ? "yes" : "no",
  owner: key.owner,
  description: key.description,
  tags: Object.keys(tags).sort().map((name) => `${name}=${tags[name]}`).join(", "),
  created: toSecond(key.created),
  age_days: ageInDays(key),
  version: key.version,
  state: key.state,
  last_rotation: toSecond(key.last_rotation),
  next_rotation: toSecond(key.next_rotation),
  usage: usage?.status,
  last_used: toSecond(usage?.last),
  requests: usage?.requests,
  usage_note: usage?.reason,
  approval_rule: rule && `${rule.required} of ${rule.approvers.join(", ")}`,
  device: key.device,
  device_key: key.device_key,
  imported: toSecond(key.imported),
  rejected: usage?.rejected?.items,
  last_rejected: toSecond(usage?.rejected?.last),
});

/** @param {Fields[]} keys */
function csvLines(keys) {
  const rows = [Object.keys(cellsOf({})), ...keys.map((key) => Object.values(cellsOf(key)))];
  return rows.map((row) => row.map(cellOf).join(",") + "\n");
}

/** @param {{ format: string, query: Fields, onClose: () => void }} props */
export function ExportKeys({ format, query, onClose }) {
  const inventory = useInventory(query);
  const { data, error } = inventory;
  const incomplete = !data?.usage || data.usage.incomplete || data.totals.groups.unknown > 0;
  const name = `keys${incomplete ? "-incomplete" : ""}.${format.toLowerCase()}`;

  useEffect(() => {
    if (!data) return;
    const report = { ...data.usage, incomplete, keys: data.keys };
    download(name, format === "CSV" ? csvLines(data.keys) : [JSON.stringify(report, null, 2), "\n"]);
  }, [data]);

  return html`
    <${Dialog} title="Export keys as ${format}" onClose=${onClose}>
      <p>The file contains all keys that match your filters, including those on other pages.</p>
      ${inventory.busy && html`<p><${Counting} of=${inventory} /></p>`}
      <${Problem} error=${error} />
      ${data && html`
        <${Notice} tone=${incomplete ? "warn" : "good"}>
          <b>Saved ${count(data.keys.length, "key")} as ${name}.</b>${incomplete && " Their usage is incomplete."}
        <//>`}
    <//>`;
}
