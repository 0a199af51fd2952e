// The page of a key or an issuer for an auditor, who can read the inventory but not the key itself.
import { Loaded, Needs } from "../../parts/actions.js";
import { Notice, Section } from "../../parts/controls.js";
import { lastMonth, useCounts } from "../../parts/counts.js";
import { storageColumn, storedIn } from "../../parts/device.js";
import { html } from "../../parts/html.js";
import { lastUsed, useInventory, useKeyUsage } from "../../parts/inventory.js";
import { dateOf } from "../../parts/time.js";
import { Versions } from "../../parts/versions.js";
import { Facts } from "../access/shared.js";
import { WhoHasAccess } from "../access/who.js";
import { Rule } from "../approvals/words.js";
import { tagsOf, typeName } from "./describe.js";
import { KeyUsage } from "./panels.js";

/** @typedef {import("../../parts/inventory.js").Fields} Fields */

/** @param {{ mount: string, name: string, lacks: object }} props */
export function KeyFromInventory({ mount, name, lacks }) {
  const inventory = useInventory({ mount, key: name });
  return html`
    <${Loaded} from=${inventory.lacks ? { lacks } : inventory}>
      ${(/** @type {Fields} */ { keys: [key] }) => key
        ? html`<${Summary} info=${key} name=${name} lacks=${lacks} />`
        : html`<${Notice} tone="warn">This key isn't in the inventory. It may have been deleted.<//>`}
    <//>`;
}

/** @param {{ info: Fields, name: string, lacks: object }} props */
function Summary({ info: key, name, lacks }) {
  const counts = useCounts(lastMonth, { mount: key.mount, key: name, by: "caller,outcome", timed: true });
  const used = useKeyUsage(key.mount, name, key.version + (key.rotating ? 1 : 0), counts.reload);

  const isIssuer = key.kind === "issuer";
  const target = isIssuer ? { issuer: name } : { mount: key.mount, key: name };
  const pathToCheck = isIssuer ? `jwt/verify/${name}` : `${key.mount}/keys/${name}`;

  const versions = used.versions.slice(-50).map((v) => ({
    ...v,
    limit: ["active", "retired"].includes(v.state) && v.below_minimum === "decryption" && "below the minimum",
  }));
  const columns = {
    ...storageColumn(used.versions),
    Created: (/** @type {Fields} */ v) => dateOf(v.created),
    "Last used": used.column,
  };
  const facts = [
    ["Description", key.description],
    ["Type", key.algorithm ?? typeName(key)],
    ["Quantum-safe", key.quantum_safe ? "Yes" : "No"],
    ["Stored in", storedIn(key)],
    ["Mount", key.mount],
    ["Owner", key.owner || "None"],
    ["Tags", tagsOf(key).join(", ")],
    ["Created", dateOf(key.created)],
    ["Last rotation", key.last_rotation ? dateOf(key.last_rotation) : "None"],
    ["Next rotation", key.next_rotation ? dateOf(key.next_rotation) : "Manual"],
    ["Last used", lastUsed(used.usage)],
  ];

  return html`
    <div class="columns">
      <div class="column">
        <${WhoHasAccess} of=${target} check=${pathToCheck} />
        <${Versions} versions=${versions} total=${used.versions.length} current=${key.version}
          columns=${columns} note=${used.note} />
      </div>
      <div class="column">
        <${Section} title="Details"><${Facts} rows=${facts} /><//>
        <${KeyUsage} counts=${counts} mount=${key.mount} name=${name} />
        ${key.approval_rule && html`<${Section} title="Approval rule"><${Rule} rule=${key.approval_rule} /><//>`}
      </div>
    </div>
    <p class="small muted">The other settings aren't shown. <${Needs} lacks=${lacks} /></p>`;
}
