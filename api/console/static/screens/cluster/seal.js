// Sealing the node that serves this page.
import { ActionDialog, command } from "../../parts/actions.js";
import { request } from "../../parts/api.js";
import { Button, Field } from "../../parts/controls.js";
import { html, useState } from "../../parts/html.js";
import { serverAddress } from "../../parts/route.js";

/** @typedef {{ data?: { node_id?: string }, reload: () => void }} Health The result of useLoad for sys/health. */

/**
 * Asks before it seals the node. With `askForToken`, it sends a token in place of the session.
 * @param {{ node: Health, threshold?: number, askForToken?: boolean, onClose: () => void }} props
 */
export function SealDialog({ node, threshold, askForToken, onClose }) {
  const [token, setToken] = useState("");
  /** @type {object} */
  const options = askForToken ? { token: token.trim() } : {};
  const seal = () => request("POST", "sys/seal", options);
  return html`
    <${ActionDialog} title="Seal ${node.data?.node_id ?? "this node"}" confirm="Seal" danger
      command="${command`SIGNET_ADDR=${serverAddress()}`} signet operator seal"
      act=${seal} onDone=${node.reload} onClose=${onClose}>
      <p>
        It drops its keys and rejects requests until ${threshold ?? "enough"} shares are entered.
        ${" "}Behind a load balancer, this request may reach another node.
      </p>
      ${askForToken && html`
        <${Field} label="Token" type="password" required mono value=${token} onChange=${setToken}
          hint="The token needs update and sudo on sys/seal. The page doesn't keep it." />`}
    <//>`;
}

/**
 * Offers to seal a node that isn't ready, because nobody can log in there.
 * @param {{ node: Health }} props
 */
export function SealWithoutLogin({ node }) {
  const [open, setOpen] = useState(false);
  return html`
    <p><${Button} kind="small" onClick=${() => setOpen(true)}>Seal this node…<//></p>
    ${open && html`<${SealDialog} node=${node} askForToken onClose=${() => setOpen(false)} />`}`;
}
