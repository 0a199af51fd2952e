// The dialog that revokes a token, and says which other tokens go with it.
import { ActionDialog, Needs, command, usePermitted, useRights } from "../../parts/actions.js";
import { post } from "../../parts/api.js";
import { Checkbox, Notice } from "../../parts/controls.js";
import { html, useState } from "../../parts/html.js";
import { count } from "../../parts/text.js";
import { code } from "./shared.js";
import { isRoot, isSession, lookUp, nameOf } from "./token.js";

/** @typedef {{ count: number, keepable: number, names?: string[], more?: boolean }} Descendants */

const revokeOrphan = "auth/token/revoke-orphan";

/** @param {Descendants} descendants */
const howMany = (descendants) => `${descendants.more ? "at least " : ""}${count(descendants.count, "other token")}`;

/** @param {{ descendants?: Descendants }} props */
function Losses({ descendants }) {
  const noneCounted = descendants?.more && !descendants.names;
  if (!descendants || noneCounted) {
    return html`
      <${Notice} tone="warn">This also revokes every token that was created from it. They couldn't be counted.<//>`;
  }
  if (descendants.count === 0 && !descendants.more) return html`<p>No other service token depends on it.</p>`;

  const names = (descendants.names ?? []).map((name, i) => [i > 0 && ", ", code(name)]);
  const namesAll = names.length === descendants.count && !descendants.more;
  return html`
    <${Notice} tone="warn">
      <b>This also revokes ${howMany(descendants)}</b>${namesAll ? ": " : ", including "}${names}.
    <//>`;
}

/** @param {{ descendants: Descendants }} props */
function Kept({ descendants }) {
  const lost = descendants.count - descendants.keepable;
  return html`
    <${Notice} tone=${lost > 0 ? "warn" : ""}>
      ${descendants.more ? "At least " : ""}${count(descendants.keepable, "token")} will keep working.
      ${lost > 0 && ` Signet still revokes ${count(lost, "token")}, because those of a console session can't be kept.`}
      ${" "}Don't keep them if this token has leaked, because an attacker may have created them.
    <//>`;
}

/**
 * @param {object} props
 * @param {string} props.accessor
 * @param {{ accessor: string }} props.session
 * @param {(kept: boolean) => void} props.onDone
 * @param {() => void} props.onClose
 */
export function RevokeToken({ accessor, session, onDone, onClose }) {
  const [keep, setKeep] = useState(false);
  const load = (/** @type {AbortSignal} */ signal) => lookUp(accessor, signal);
  const { data: token, busy } = usePermitted(["auth/token/lookup-accessor", "update"], load, [accessor]);
  const rights = useRights([revokeOrphan]);
  const lacks = rights(revokeOrphan, "update", "sudo");

  const descendants = token?.descendants;
  const kind = isSession(token) ? "console session" : isRoot(token) ? "root token" : "token";
  const canKeep = descendants?.keepable > 0 && rights.known;
  return html`
    <${ActionDialog} title="Revoke the ${kind}?" confirm="Revoke" danger ready=${!busy}
      command=${command`signet token revoke --accessor ${accessor} ${keep ? ["--keep-children"] : []}`}
      act=${() => post(keep ? revokeOrphan : "auth/token/revoke-accessor", { accessor })}
      onDone=${() => onDone(keep)} onClose=${onClose}>
      <p>
        The ${kind} ${code(token ? nameOf(token) : accessor)} stops working on every node.
        ${kind !== "console session" && " Anyone who logged in to the console with it is logged out."}
        ${" "}This can't be undone.
      </p>
      ${busy ? html`<p class="muted" aria-busy="true">Counting the tokens that depend on it…</p>`
        : html`<${keep ? Kept : Losses} descendants=${descendants} />`}
      <p class="muted">Any batch tokens that it created also stop working. They can't be counted or kept.</p>
      ${canKeep && (lacks ? html`<p>You don't have permission to keep them. <${Needs} lacks=${lacks} /></p>`
        : html`<${Checkbox} label="Keep the tokens that it created" value=${keep} onChange=${setKeep} />`)}
      ${accessor === session.accessor && html`
        <${Notice} tone="warn">This is your session, so you will be logged out.<//>`}
      ${kind === "root token" && html`
        <p>If this is the last root token, you need the unseal key shares to create a new one.</p>`}
    <//>`;
}
