// What a machine logs in with: an AppRole's role ID, and a new secret ID.
import { Action, ActionDialog, command, Problem } from "../../parts/actions.js";
import { get, request, useLoad } from "../../parts/api.js";
import { Button, Dialog, Notice } from "../../parts/controls.js";
import { html, useState } from "../../parts/html.js";
import { Copyable } from "../../parts/settings.js";
import { count } from "../../parts/text.js";
import { duration } from "../../parts/time.js";
import { WarningLines } from "../../parts/warnings.js";
import { code } from "./shared.js";

/** `at` is the role's path. A secret ID is only in this component's state, until its dialog closes. */
export function Credentials({ at, mount, name, role, lacks, children }) {
  const hidden = lacks(at + "/role-id", "read");
  const id = useLoad(lacks.known && !hidden && ((signal) => get(at + "/role-id", {}, signal)), [at], { once: true });
  const [state, setState] = useState();
  const close = () => setState(), { secret_id, secret_id_accessor } = state?.data ?? {};
  const roleID = id.data && html`<${Copyable} title="Role ID" text=${id.data.role_id} />`;
  const { secret_id_ttl: ttl, secret_id_num_uses: uses } = role;
  return html`
    <div class="row">
      ${children}
      ${role.bind_secret_id && html`
        <${Action} lacks=${lacks(at + "/secret-id", "update")} onClick=${() => setState("asking")}>Create secret ID<//>`}
    </div>
    ${hidden ? html`<p class="small muted">To see the role ID, you need read on ${code(hidden.path)}.</p>` : roleID}
    <${Problem} error=${id.error} />
    ${state === "asking" && html`
      <${ActionDialog} title="Create a secret ID?" confirm="Create"
        command=${command`signet approle secret-id create ${name} --mount ${mount}`}
        act=${() => request("POST", at + "/secret-id", { body: {}, ownWarnings: true })} onDone=${setState}
        onClose=${close}>
        <p>
          Whoever has it and the role ID can log in as ${code(name)}, ${uses ? count(uses, "time")
            : "any number of times"}, ${ttl ? `for ${duration(ttl)}` : "until it is destroyed"}.
        </p>
      <//>`}
    ${secret_id && html`
      <${Dialog} title="The new secret ID" onClose=${close}>
        <${Notice} tone="warn"><b>Copy it now.</b> It is shown only this once, and Signet cannot show it again.<//>
        ${roleID}
        <${Copyable} title="Secret ID" text=${secret_id} />
        <p class="small muted">To destroy it, you need its accessor, which isn't secret: ${code(secret_id_accessor)}</p>
        <${WarningLines} texts=${state.warnings} />
        <p><${Button} kind="primary" onClick=${close}>Done<//></p>
      <//>`}`;
}
