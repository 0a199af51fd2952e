// Overview, where a login lands.
import { usePermitted } from "../../parts/actions.js";
import { Section } from "../../parts/controls.js";
import { Heading } from "../../parts/frame.js";
import { html } from "../../parts/html.js";
import { Nothing } from "../../parts/layout.js";
import { readPage } from "../../parts/pages.js";
import { href } from "../../parts/route.js";
import { useCheckup } from "../cluster/checkup.js";
import { CreateKey } from "../keys/create.js";
import { Activity } from "./activity.js";
import { Attention } from "./attention.js";
import { Checklist } from "./checklist.js";
import { Health } from "./health.js";
import { Welcome } from "./welcome.js";

// Root tokens of console sessions end with the token that opened them, which is the oldest.
async function readInventory(signal) {
  const { keys, root_tokens, late_rotations } = await readPage("inventory", { limit: 1 }, signal);
  const [root] = (root_tokens ?? []).toSorted((a, b) => Date.parse(a.created) - Date.parse(b.created));
  return { empty: !keys?.length, root, late: late_rotations ?? [] };
}

export default function Overview({ node, session }) {
  const checkup = useCheckup(node);
  const inventory = usePermitted(["sys/audit/inventory", "read", "sudo"], readInventory);
  const empty = inventory.data?.empty, checklist = html`<${Checklist} rootToken=${inventory.data?.root} />`;
  return html`
    <${Heading} title="Overview">
      ${!empty && !inventory.busy && html`
        <a class="button wide-only" href=${href("grant")}>Grant access</a><${CreateKey} look="primary wide-only" />`}
    <//>
    <${Health} checkup=${checkup} node=${node} />
    ${inventory.busy ? html`<p class="muted" aria-busy="true">Loading…</p>` : html`
      <${Attention} checkup=${checkup} inventory=${inventory} />
      ${empty ? html`
        <${Welcome} />
        <div class="halves">
          ${checklist}
          <${Section} title="Usage">
            <${Nothing} title="No keys yet">Requests, your busiest keys, and recent changes will appear here.<//>
          <//>
        </div>` : html`<${Activity} session=${session} />${checklist}`}`}`;
}
