// The Cluster screen: first what needs attention, then the facts.
import { Command, Guide } from "../../parts/actions.js";
import { Button, CopyButton, Tag } from "../../parts/controls.js";
import { Heading } from "../../parts/frame.js";
import { html, useRef, useState } from "../../parts/html.js";
import { useCommands } from "../../parts/keyboard.js";
import { Menu } from "../../parts/menu.js";
import { Phrase, joined, named, phrase } from "../../parts/phrase.js";
import { count, listOf } from "../../parts/text.js";
import { Logs } from "../audit/logs.js";
import { useCheckup } from "./checkup.js";
import { guides } from "./guides.js";
import { NOTE } from "./needs.js";
import { Backups, Balancer, Nodes } from "./panels.js";
import { SealDialog } from "./seal.js";
import { toleranceText } from "./state.js";

const urgencies = [["bad", "Now"], ["warn", "Soon"], ["", "Note"]];

const Need = ({ urgency, title, text, link, command, configuration }) => html`
  <li>
    <${Tag} tone=${urgencies[urgency][0]}>${urgencies[urgency][1]}<//>
    <div class="stack">
      <p><b><${Phrase} value=${title} /></b> <span class="muted"><${Phrase} value=${text} fold=${500} /></span></p>
      ${link && html`
        <p><a class="button small ${urgency ? "" : "primary"}" href=${link.href} data-row>${link.text}</a></p>`}
      ${command && html`<${Command} text=${command} />`}
      ${configuration && html`
        <div class="row command">
          <pre class="spacer">${configuration}</pre><${CopyButton} kind="small" text=${configuration} />
        </div>`}
    </div>
  </li>`;

function summary(needs, config, complete) {
  const pressing = needs.filter((n) => n.urgency < NOTE);
  const nodes = [...new Set(pressing.flatMap((n) => n.node ?? []))];
  const and = nodes.length > 2 ? ", and " : " and ";
  const names = joined(nodes.flatMap((id, i) => [i === 0 ? "" : i < nodes.length - 1 ? ", " : and, named(id)]));
  const who = nodes.length ? phrase`${names} ${nodes.length > 1 ? "need" : "needs"} attention.`
    : pressing.length ? "The cluster needs attention."
    : complete ? "No urgent problems." : "Nothing was found, but not everything was checked.";
  if (!config) return who;
  const serving = config.servers.filter((s) => s.serving).length;
  return phrase`${who} ${serving} of ${count(config.servers.length, "node")} ready. ${toleranceText(config)}.`;
}

export default function Cluster({ node }) {
  const health = node.data ?? {}, id = health.node_id ?? "this node";
  const { serves, lacks, logs, sources, seal, data, servers, needs, busy, unchecked } = useCheckup(node);
  const [dialog, setDialog] = useState();
  const close = () => setDialog();
  useCommands(Object.keys(guides).map((label) => ({ label, run: () => setDialog(label) })));

  const lastSeen = useRef(); // keeps the links to the other nodes when this one fails
  lastSeen.current = servers ?? lastSeen.current;
  const sealing = { label: `Seal ${id}…`, lacks: lacks("sys/seal", "update", "sudo"), run: () => setDialog("seal") };
  const guide = (name, kind) => html`<${Button} kind=${kind} onClick=${() => setDialog(name)}>${name}<//>`;

  return html`
    <${Heading} title="Cluster"
      about=${health.feature_level && `Release ${health.version}, feature level ${health.feature_level}`}>
      ${guide("Add a node")}
      <${Menu} items=${[sealing]} />
    <//>
    <section class="box needs" aria-label="Needs attention" aria-busy=${busy}>
      <p class="lead pad" role="status">
        ${node.error ? "This node is unreachable. Check its process, or open another node." : busy ? "Checking…" : html`
          <${Phrase} value=${summary(needs, data.nodes?.config, !unchecked.length)} />`}
      </p>
      <ul>${needs.map((n) => html`<${Need} key=${String(n.title)} ...${n} />`)}</ul>
      ${!busy && html`
        <p class="pad small muted">
          ${unchecked.length > 0 && html`<b>Not checked: ${listOf(unchecked)}.</b> `}
          Ceremonies, seal settings and alarms older than a day show only for <${Phrase}
            value=${health.node_id ? named(id) : id} />.
        </p>`}
    </section>
    <${Nodes} source=${sources.nodes} lastSeen=${lastSeen.current} here=${id} serves=${serves} />
    <${Logs} source=${logs} node=${node} lacks=${lacks} />
    <div class="halves">
      <${Backups} source=${sources.backups} serves=${serves} tools=${guide("Save or restore", "link")} />
      <${Balancer} partial=${!servers}
        servers=${servers ?? [{ node_id: id, reachable: !node.error, serving: serves, leader: !health.standby }]} />
    </div>
    ${dialog === "seal" ? html`
      <${SealDialog} node=${node} threshold=${seal.data?.t} onClose=${close} />` : dialog && html`
      <${Guide} title=${dialog} steps=${guides[dialog]} onClose=${close} />`}`;
}
