// The Cluster screen: first what needs a person, then the facts.
import { Action, ActionDialog, Command } from "../../parts/actions.js";
import { post } from "../../parts/api.js";
import { Button, CopyButton, Dialog, Tag } from "../../parts/controls.js";
import { Heading } from "../../parts/frame.js";
import { html, useRef, useState } from "../../parts/html.js";
import { useCommands } from "../../parts/keyboard.js";
import { Phrase, joined, named, phrase } from "../../parts/phrase.js";
import { count, listOf } from "../../parts/text.js";
import { Logs } from "../audit/logs.js";
import { Invitation } from "../issuers/invitation.js";
import { atThisNode, useCluster, useSealStatus } from "./load.js";
import { needsOf, NOTE, tolerance } from "./needs.js";
import { Backups, Balancer, Nodes } from "./panels.js";

const urgencies = [["bad", "Now"], ["warn", "Soon"], ["", "Note"]];

const Need = ({ urgency, title, text, link, command, configuration }) => html`
  <li>
    <${Tag} tone=${urgencies[urgency][0]}>${urgencies[urgency][1]}<//>
    <div class="stack">
      <p><b><${Phrase} value=${title} /></b> <span class="muted"><${Phrase} value=${text} fold=${500} /></span></p>
      ${link && html`<p><a class="button small ${urgency ? "" : "primary"}" href=${link.href} data-row>${link.text}</a></p>`}
      ${command && html`<${Command} text=${command} />`}
      ${configuration && html`<div class="row command"><pre class="spacer">${configuration}</pre><${CopyButton} kind="small" text=${configuration} /></div>`}
    </div>
  </li>`;

function summary(needs, servers, complete) {
  const pressing = needs.filter((n) => n.urgency < NOTE);
  const nodes = [...new Set(pressing.flatMap((n) => n.node ?? []))];
  const names = joined(nodes.flatMap((id, i) => [i === 0 ? "" : i < nodes.length - 1 ? ", " : " and ", named(id)]));
  const who = nodes.length ? phrase`${names} ${nodes.length > 1 ? "need" : "needs"} a person.`
    : pressing.length ? "The cluster needs a person." : complete ? "Nothing needs a person." : "Nothing was found, but not everything was checked.";
  if (!servers) return who;
  const serving = servers.filter((s) => s.serving).length, spare = tolerance(servers);
  return phrase`${who} ${serving} of ${count(servers.length, "node")} ${serving === 1 ? "serves" : "serve"}, and ${spare ? count(spare, "voter") : "no voter"} may fail.`;
}

// These take shares, files or access to another machine, so they stay commands.
const guides = {
  "Add a node": [
    ["Check whether a standing (reusable) join token lists the node's ID. If so, start the node with an empty data directory " +
      "and that token in its join_token_file, unseal it, and skip the other steps.", "signet operator raft join-tokens"],
    ["Otherwise, create a join token for the new node's ID. With --replica it does not vote.", "(umask 077; signet operator raft join-token NODE_ID > join-token)"],
    ["Start the node with an empty data directory, and let it join. Then unseal it.", "SIGNET_ADDR=NEW_URL signet operator raft join --leader MEMBER_URL < join-token"],
  ],
  "Save or restore": [
    ["Save a backup. Keep it apart from the shares, which open it.", "signet operator snapshot save signet.snapshot"],
    ["Check a file.", "signet operator snapshot verify signet.snapshot"],
    ["See what a restore would change, and which shares open the file.", "signet operator snapshot restore signet.snapshot --dry-run"],
  ],
};

export default function Cluster({ node }) {
  const health = node.data ?? {}, id = health.node_id ?? "this node";
  const serves = !node.error && !health.reason;
  const { lacks, logs, sources } = useCluster(node, serves);
  const seal = useSealStatus();
  const [dialog, setDialog] = useState();
  const close = () => setDialog();
  useCommands(Object.keys(guides).map((label) => ({ label, run: () => setDialog(label) })));

  // An answer whose refresh failed must not count as good news.
  const data = Object.fromEntries(Object.entries(sources).map(([name, s]) => [name, s.error ? undefined : s.data]));
  const servers = data.nodes?.config.servers;
  const lastSeen = useRef(); // keeps the links to the other nodes when this one fails
  lastSeen.current = servers ?? lastSeen.current;
  const needs = node.error ? [] : needsOf(health, seal.data, data);
  const busy = serves && Object.values(sources).some((s) => !s.data && !s.error && !s.lacks);
  const unchecked = Object.keys(data).filter((name) => !data[name] || data[name].status === "unknown");
  if (data.alarms?.incomplete) unchecked.push("some alarm records");
  if (seal.error) unchecked.push("seal settings");
  const unmeasured = servers?.filter((s) => s.reachable && s.clock_offset_ms === undefined).map((s) => s.node_id); // such as those of an older release
  if (unmeasured?.length) unchecked.push(`clock and audit disk of ${listOf(unmeasured)}`);
  const guide = (name) => html`<${Button} onClick=${() => setDialog(name)}>${name}<//>`;

  return html`
    <${Heading} title="Cluster">
      <span class="muted wide-only">${health.feature_level && `Release ${health.version}, feature level ${health.feature_level}`}</span>
      <span class="spacer" />
      ${guide("Add a node")}
      <${Action} kind="danger" lacks=${lacks("sys/seal", "update", "sudo")} onClick=${() => setDialog("seal")}>Seal ${id}…<//>
    <//>
    ${serves && html`<${Invitation} />`}
    <section class="box needs" aria-label="What needs a person" aria-busy=${busy}>
      <p class="lead pad" role="status">
        ${node.error ? "This node does not answer. Check its process, or open another node." : busy ? "Checking…" : html`<${Phrase} value=${summary(needs, servers, !unchecked.length)} />`}
      </p>
      <ul>${needs.map((n) => html`<${Need} key=${String(n.title)} ...${n} />`)}</ul>
      ${!busy && html`
        <p class="pad small muted">
          ${unchecked.length > 0 && html`<b>Not checked: ${listOf(unchecked)}.</b> `}
          Ceremonies, seal settings and alarms older than a day show only for <${Phrase} value=${health.node_id ? named(id) : id} />.
        </p>`}
    </section>
    <${Nodes} source=${sources.nodes} lastSeen=${lastSeen.current} here=${id} serves=${serves} />
    <${Logs} source=${logs} node=${node} lacks=${lacks} />
    <div class="cluster-halves">
      <${Backups} source=${sources.backups} serves=${serves} tools=${guide("Save or restore")} />
      <${Balancer} partial=${!servers} servers=${servers ?? [{ node_id: id, reachable: !node.error, serving: serves, leader: !health.standby }]} />
    </div>
    ${dialog === "seal" ? html`
      <${ActionDialog} title="Seal ${id}" confirm="Seal" danger command=${atThisNode("operator seal")}
        act=${() => post("sys/seal")} onDone=${node.reload} onClose=${close}>
        <p>It drops its keys and serves nobody until ${seal.data?.t ?? "enough"} shares are entered. Behind a load balancer, this request may reach another node.</p>
      <//>` : dialog && html`
      <${Dialog} title=${dialog} onClose=${close}>${guides[dialog].map(([text, command]) => html`<p>${text}</p><${Command} text=${command} />`)}<//>`}`;
}
