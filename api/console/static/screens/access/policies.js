// The list of policies.
import { usePermitted } from "../../parts/actions.js";
import { list } from "../../parts/api.js";
import { Edit } from "../../parts/form.js";
import { html } from "../../parts/html.js";
import * as kinds from "../../parts/kinds.js";
import { go } from "../../parts/route.js";
import { Policy } from "./policy.js";
import { Part, link } from "./shared.js";

export function Policies({ params, drafts }) {
  const load = async (signal) => ({ rows: (await list("sys/policies/acl", {}, signal)).keys.map((id) => ({ id })) });
  const from = usePermitted(["sys/policies/acl/", "list"], load, [], {});
  const detail = (typed, name = typed.toLowerCase()) => html`
    <div class="pad stack">
      <${Policy} name=${name} drafts=${drafts} onSaved=${from.reload} />
      <p>${link("Check a path with it", { who: "policies", name })}</p>
      <p>${link("History", { history: "policy", name }, "audit")}</p>
    </div>`;
  return html`
    <${Part} title="Policies" from=${from} params=${params} columns=${["Policy"]} detail=${detail}
      lead="Nothing is allowed unless a rule allows it."
      add=${html`<${Edit} look="small" kind=${kinds.policy}
        onDone=${(name) => (from.reload(), go("access", { part: "policies", name }))}>Create policy<//>`} />`;
}
