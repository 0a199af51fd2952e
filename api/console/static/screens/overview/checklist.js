// "Before production". It is shown while a task is known to be open.
import { Guide, command } from "../../parts/actions.js";
import { request, useLoad } from "../../parts/api.js";
import { Button, Section, Tag } from "../../parts/controls.js";
import { html, useState } from "../../parts/html.js";
import { Item } from "../../parts/layout.js";
import { href, serverAddress } from "../../parts/route.js";
import { guides } from "../cluster/guides.js";
import { backupSchedule } from "../cluster/needs.js";

const signOnSteps = () => [
  ["Register Signet as a client at your identity provider. Then enable the auth method.",
    'signet auth enable oidc --description "Example Corp" --listing-visibility unauth'],
  ["Connect it to the provider.",
    "signet auth oidc config write --oidc-discovery-url PROVIDER_URL --oidc-client-id CLIENT_ID " +
    "--oidc-client-secret-file client-secret.txt --default-role staff"],
  ["Choose who may log in, and with which policy.",
    "signet auth oidc role write staff --user-claim email --oidc-scope email --oidc-scope groups --bound-claim groups=GROUP " +
    command`--policy POLICY --allowed-redirect-uri ${serverAddress() + "/ui/vault/auth/oidc/oidc/callback"}`],
];

// `done` is undefined if the task couldn't be checked.
const tasksOf = ({ data: { backups }, servers }, logins, inventory) => [
  {
    title: "Schedule backups", text: "Without a backup, a disk failure loses your keys.", tone: "warn",
    done: backups && backups.status !== "unknown" ? backups.status !== "not_scheduled" : undefined,
    steps: [["Add this to each voter's configuration file, and restart the nodes one at a time.", backupSchedule]],
  },
  {
    title: "Run three nodes", text: "Three nodes keep running when one fails.", tone: "warn",
    done: servers && servers.filter((s) => s.voter).length >= 3, steps: guides["Add a node"],
  },
  {
    title: "Set up single sign-on", text: "Give each person their own login.", icon: "access",
    done: logins && logins.methods.length > 0, steps: signOnSteps(),
  },
  {
    title: "Revoke the root token", text: "Do this once an administrator can log in.", icon: "lock",
    done: inventory && !inventory.root, to: href("access", { accessor: inventory?.root?.accessor }),
  },
];

export function Checklist({ checkup, inventory }) {
  const [guide, setGuide] = useState();
  const logins = useLoad((signal) => request("GET", "sys/console/logins", { signal, token: "" }), [], { once: true });
  const tasks = tasksOf(checkup, logins.data?.data, inventory.data), operator = checkup.servers || inventory.data;
  const action = (task) => task.done ? html`<${Tag} tone="good">Done<//>`
    : task.done === undefined ? html`<${Tag}>Not checked<//>`
    : task.to ? html`<a class="button small" href=${task.to}>View token</a>`
    : html`<${Button} kind="small" aria-label="Show steps: ${task.title}" onClick=${() => setGuide(task)}>Show steps<//>`;
  return operator && tasks.some((task) => task.done === false) && html`
    <${Section} title="Before production" about="${tasks.filter((task) => task.done).length} of ${tasks.length} done">
      <ul class="items roomy ruled">
        ${tasks.map((task) => html`
          <${Item} ...${task} ...${task.done && { tone: "good", icon: "good" }}>${action(task)}<//>`)}
      </ul>
      ${guide && html`<${Guide} ...${guide} onClose=${() => setGuide()} />`}
    <//>`;
}
