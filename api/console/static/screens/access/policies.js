// The list of policies, with their holders.
import { Needs, Problem, usePermitted } from "../../parts/actions.js";
import { list } from "../../parts/api.js";
import { Edit } from "../../parts/form.js";
import { html } from "../../parts/html.js";
import * as kinds from "../../parts/kinds.js";
import { go } from "../../parts/route.js";
import { PolicyHolders, holderCells, holderColumns, useHolders } from "./holders.js";
import { Policy } from "./policy.js";
import { Part, link } from "./shared.js";

export function Policies({ params, drafts }) {
  const load = async (signal) => ({ rows: (await list("sys/policies/acl", {}, signal)).keys.map((id) => ({ id })) });
  const names = usePermitted(["sys/policies/acl/", "list"], load, [], {});
  const holders = useHolders("", names.data?.rows.length);
  const byName = new Map(holders.data?.policies.map((held) => [held.name, held]));
  const columns = holders.lacks ? [] : holderColumns;
  const withHolders = ({ id }) => {
    const held = byName.get(id);
    if (!held) return { id, cells: columns.map(() => holders.busy ? "…" : "Not checked") };
    return { id, get cells() { return holderCells(held); } }; // only the rows that are shown need cells
  };
  const from = { ...names, data: names.data && { rows: names.data.rows.map(withHolders) } };

  const detail = (typed, name = typed.toLowerCase()) => html`
    <div class="pad stack">
      <${Policy} name=${name} drafts=${drafts} onSaved=${from.reload} />
      <p>${link("Check a path with it", { who: "policies", name })}</p>
      <p>${link("History", { history: "policy", name }, "audit")}</p>
      <${PolicyHolders} name=${name} />
    </div>`;
  return html`
    <${Part} title="Policies" from=${from} params=${params} columns=${["Policy", ...columns]} detail=${detail}
      lead="Nothing is allowed unless a rule allows it."
      add=${html`<${Edit} look="small" kind=${kinds.policy}
        onDone=${(name) => (from.reload(), go("access", { part: "policies", name }))}>Create policy<//>`}>
      <${Problem} error=${holders.error} />
      <p class="small muted">
        ${holders.lacks ? html`You don't have permission to see who has each policy. <${Needs} lacks=${holders.lacks} />`
          : "The counts include valid service tokens, but not batch tokens or console sessions."}
      </p>
    <//>`;
}
