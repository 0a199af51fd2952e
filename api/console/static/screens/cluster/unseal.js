// The screen of a sealed or uninitialized node. It needs no login.
import { ActionDialog, Command, Loaded, Problem } from "../../parts/actions.js";
import { request, useAction } from "../../parts/api.js";
import { Button, Field, Notice } from "../../parts/controls.js";
import { Heading } from "../../parts/frame.js";
import { html, useEffect, useState } from "../../parts/html.js";
import { Icon } from "../../parts/icon.js";
import { count, Text } from "../../parts/text.js";
import { atThisNode, useSealStatus } from "./load.js";

const send = (path, body) => request("POST", path, { body, token: "" });

/** Removes a label, quotes and spaces. A mistyped share is sent too, so that the node can name its fault. */
function shareIn(pasted) {
  const text = pasted.replace(/\p{Default_Ignorable_Code_Point}/gu, "").trim();
  const whole = [...new Set(text.match(/(?<![\w+/])([\da-fA-F]{96}|A[\w+/]{63})(?![\w+/])/g))];
  if (whole.length > 1) throw new Error("the text contains several shares, and was not sent: paste one at a time");
  if (!whole[0] && /\bsg[a-z]\./.test(text)) throw new Error("this is a token, not a share, and was not sent");
  if (!text) throw new Error("paste a share first");
  return whole[0] ?? text.replace(/^[\w "-]*[:=](?=.{8})/, "").replace(/[\s"'“”‘’`,]/g, "");
}

function Shares({ status: { t, n, progress, given = [], nonce, waiting, recovery_seal }, reload }) {
  const [text, setText] = useState("");
  const [resetting, setResetting] = useState(false);
  const take = () => (setText(""), shareIn(text));
  const submit = useAction(async (_, onlyCheck) => {
    const key = take();
    if (onlyCheck) return request("POST", "sys/verify-share", { body: { key }, token: "", ownWarnings: true });
    await send("sys/unseal", { key }).finally(reload); // without a leader, the last share unseals and still fails
  });
  const reset = () => send("sys/unseal", { reset: true, nonce, key: text ? take() : undefined })
    .catch(({ message }) => Promise.reject(new Error(message))); // no policy is involved in a refusal
  const close = () => (setText(""), setResetting(false));
  const field = { type: "password", mono: true, value: text, onChange: setText };
  const { data: checked, error } = submit;
  return html`
    ${waiting && html`
      <${Notice} tone="warn">
        <b>${recovery_seal ? "Auto-unseal is waiting" : "The node reports"}:</b> <${Text} value=${waiting} fold=${1000} />
      <//>`}
    <form class="box pad stack" onSubmit=${submit.run}>
      <p class="lead" role="status">
        ${progress} of ${t} ${recovery_seal && "recovery "}shares entered.${" "}
        ${count(t - progress, progress ? "more share" : "share")} will unseal it.
      </p>
      ${given.map((number) => html`<p class="share good"><${Icon} name="good" /><b>Share ${number}</b> is counted</p>`)}
      ${error?.code?.startsWith("share_") ? html`
        <${Notice} tone="bad"><b>Not counted:</b> <${Text} value=${error.message} />. The progress stays.<//>` : html`
        <${Problem} error=${error} />`}
      ${checked && html`
        <${Notice} tone=${checked.warnings?.length ? "warn" : ""}>
          Share ${checked.data.index} of generation ${checked.data.generation} is valid. It was not counted. <${Text}
            value=${checked.warnings?.join(" ")} />
        <//>`}
      <${Field} label="Share" ...${field}
        hint="Any ${t} of the ${n}, in hex or base64. The page sends it to this node and does not keep it." />
      <div class="row">
        <${Button} type="submit" kind="primary" aria-disabled=${submit.busy}>Enter the share<//>
        <${Button} onClick=${(e) => submit.run(e, true)}>Only check it<//>
        ${progress > 0 && html`<${Button} onClick=${() => (setText(""), setResetting(true))}>Start over…<//>`}
      </div>
    </form>
    <${Command} text=${atThisNode("operator unseal")} />
    <p class="small muted">Each node counts its own shares, so use its address, not a load balancer's.</p>
    ${resetting && html`
      <${ActionDialog} title="Start over" confirm="Discard the shares" danger
        command=${atThisNode("operator unseal --reset")}
        act=${reset} onDone=${() => (close(), submit.reset(), reload())} onClose=${close}>
        <p>The node forgets the shares entered so far. Their holders must enter them again.</p>
        <${Field} label="Your share" ...${field}
          hint="Needed only if the others came from other addresses in the last ten minutes. It then counts as the first." />
      <//>`}`;
}

// Only a node with retry_join has these subcodes.
const Empty = ({ why, subcode }) => ["joining", "no_cluster"].includes(subcode) ? html`
  <p class="lead">It is configured to join a cluster. If its join_token_file contains a standing (reusable) join token
    that lists this node, it joins by itself. Otherwise, create a join token on the cluster and put it into that file.</p>
  <${Notice} tone="warn">It reports: <${Text} value=${why} fold=${1000} /><//>
  <${Command} text="signet operator raft join-token NODE_ID" />
  ${subcode === "no_cluster" && html`
    <p>If there is no cluster yet, run this once, on one node's own machine. It prints a join token for all.</p>
    <${Command} text="signet operator init --join-nodes NODE_IDS" />`}` : html`
  <div class="box pad stack">
    <p class="lead">It has no data yet. Create a cluster on it, or let it join one.</p>
    <p><b>A new cluster.</b> This prints the shares and the root token, once.</p>
    <${Command} text=${atThisNode("operator init")} />
    <p><b>An existing cluster.</b> Create a join token there first.</p>
    <${Command} text=${atThisNode("operator raft join --leader MEMBER_URL < join-token")} />
    <p><b>A lost cluster.</b> Stop the node, and preview the restore of a backup.</p>
    <${Command} text="signet operator snapshot restore FILE --config /etc/signet/signet.hcl --tombstones TOMBSTONES --dry-run" />
  </div>`;

export default function Unseal({ node }) {
  const { node_id: id = "this node", initialized, why, subcode } = node.data;
  const seal = useSealStatus();
  useEffect(() => void (seal.data?.sealed === false && node.reload()), [seal.data]);
  return html`
    <${Heading} title="Node ${id} is ${initialized ? "sealed" : "not initialized"}" />
    <div class="column measure unseal">
      ${!isSecureContext && html`
        <${Notice} tone="bad">
          <b>This connection is not encrypted.</b> Anyone on the network can read a share. Use HTTPS or an SSH tunnel.
        <//>`}
      ${!initialized ? html`<${Empty} why=${why} subcode=${subcode} />` : html`
        <${Loaded} from=${seal}>${(status) => !status.sealed ? html`<${Notice} tone="good">The node is unsealed.<//>`
          : status.t ? html`<${Shares} status=${status} reload=${seal.reload} />`
          : html`<${Notice}>The node is starting or joining, and takes shares once it has the cluster's log. It reports: <${Text} value=${why} /><//>`}<//>`}
    </div>`;
}
