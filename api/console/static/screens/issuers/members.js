// An issuer's profiles and OAuth clients.
import { Loaded, usePermitted } from "../../parts/actions.js";
import { list, path } from "../../parts/api.js";
import { Button, Section, Tag } from "../../parts/controls.js";
import { lastDay, useCounts } from "../../parts/counts.js";
import { Edit, readExact } from "../../parts/form.js";
import { html, useState } from "../../parts/html.js";
import * as kinds from "../../parts/kinds.js";
import { Table } from "../../parts/layout.js";
import { href } from "../../parts/route.js";
import { InWords } from "../../parts/settings.js";
import { Text, capital, number } from "../../parts/text.js";
import { duration } from "../../parts/time.js";
import { WhoHasAccess } from "../access/who.js";
import { operationOf } from "../audit/words.js";

const rowsAtOnce = 10; // each row is a read, and so an audit record

function Row({ name, form, round, open, onToggle, columns, cells, action, details }) {
  const { kind, parent } = form, at = kind.at(parent, name);
  const read = usePermitted([at, "read"], (signal) => readExact(at, signal), [round]);
  return html`
    <tr aria-busy=${read.busy}>
      <th scope="row">
        <button type="button" class="link name" aria-expanded=${open} onClick=${onToggle}><${Text} value=${name} /></button>
      </th>
      ${read.data ? cells(read.data)
        : html`<td colspan=${columns.length - 2} class="muted">${read.busy ? "Loading…" : "Not readable"}</td>`}
      <td class="number">
        <${Edit} ...${form} look="small quiet" name=${name} label="Edit ${kind.block} ${name}">Edit<//> ${action?.(name)}
      </td>
    </tr>
    ${open && html`
      <tr class="expanded"><td colspan=${columns.length}><div class="stack">
        <${Loaded} from=${read}>
          ${(data) => html`<${InWords} kind=${kind} settings=${kind.settings(data)} />${details(data)}`}
        <//>
        <p><a href=${href("audit", { history: kind.block, name: `${form.parent}/${name}` })}>History</a></p>
      </div></td></tr>`}`;
}

function Members({ issuer, kind, title, about, empty, ...row }) {
  const at = path`jwt/issuers/${issuer.name}/${kind.block}s`;
  const names = usePermitted([at + "/", "list"], (signal) => list(at, {}, signal));
  const [open, setOpen] = useState();
  const [most, setMost] = useState(rowsAtOnce);
  const [saves, setSaves] = useState([]); // a row reads again after each of its saves
  const onDone = (name) => (setOpen(name), setSaves([...saves, name]), names.reload());
  const form = { kind, parent: issuer.name, context: { outbound: issuer.outbound }, onDone };
  return html`
    <${Section} title=${title} about=${about} tools=${html`<${Edit} look="link" ...${form}>Create ${kind.block}<//>`}>
      <${Loaded} from=${names}>${({ keys }) => !keys.length ? html`<p class="muted">${empty}</p>` : html`
        <${Table} class="members-list" columns=${row.columns}>
          ${keys.filter((name, i) => i < most || name === open).map((name) => html`
            <${Row} key=${name} name=${name} form=${form} round=${saves.lastIndexOf(name)} ...${row}
              open=${name === open} onToggle=${() => setOpen(name === open ? "" : name)} />`)}
        <//>
        ${keys.length > most && html`
          <p class="foot">
            <${Button} kind="link" onClick=${() => setMost(most + 2 * rowsAtOnce)}>Show more of these ${keys.length}<//>
          </p>`}`}
      <//>
    <//>`;
}

const aboutProfile = ({ profile, id_tokens, no_id_tokens }) => html`
  ${profile.format === "opaque" && html`Its tokens are <b>opaque</b>: only Signet can read their claims. `}
  ${id_tokens ? html`It <b>makes ID tokens</b> for logins with the scope openid.`
    : !no_id_tokens ? "It makes no ID tokens." : html`
      <span class="warn">
        It has the scope openid, but <b>makes no ID tokens</b>: <${Text} value=${no_id_tokens} />.
      </span>`}`;

export function Profiles({ issuer }) {
  const counts = useCounts(lastDay, { outcome: "ok", key: issuer.name, by: "profile,operation" });
  const issued = (name) => {
    if (!counts.data) return html`<span class="muted" aria-busy=${counts.busy}>Not checked</span>`;
    const own = counts.data.groups.filter(({ values: [profile, operation] }) =>
      profile === name && operationOf({ operation }).issues);
    return (counts.data.missing.length ? "At least " : "") + number(own.reduce((sum, group) => sum + group.items, 0));
  };
  const cells = ({ name, profile: { audience, scopes, ttl } }) => html`
    <td>${audience?.length ? html`<code><${Text} value=${audience.join(", ")} fold=${100} /></code>` : "Any"}</td>
    <td><div class="labels">
      ${scopes?.slice(0, 4).map((scope) => html`<${Tag} tone="plain"><${Text} value=${scope} /><//>`)}
      <span class="muted">${scopes?.length > 4 ? `and ${scopes.length - 4} more` : !scopes?.length && "None"}</span>
    </div></td>
    <td class="nowrap" data-label="Lifetime">${duration(ttl)}</td>
    <td class="number" data-label="Issued (24 hours)">${issued(name)}</td>`;
  const of = (profile) => ({ issuer: issuer.name, profile });
  const details = (data) => html`
    <p>
      ${!issuer.outbound && aboutProfile(data)}${" "}
      <a href=${href("tokens", { ...of(data.name), issue: true })}>Issue a token with this profile</a>
    </p>
    <${WhoHasAccess} of=${of(data.name)} check="jwt/sign/${issuer.name}/${data.name}" />`;
  return html`
    <${Members} issuer=${issuer} kind=${kinds.profile} title="Profiles" about="What a token may contain"
      empty="None yet. The issuer needs a profile to issue tokens." cells=${cells} details=${details}
      columns=${["Name", "Audience", "Scopes", "Lifetime", ["Issued (24 hours)", "number"], ""]}
      action=${(name) => html`<a class="button small" href=${href("grant", of(name))}>Grant access</a>`} />`;
}

const clientCells = ({ grant_types, profiles }) => html`
  <td>${capital(grant_types.join(", ").replaceAll("_", " "))}</td>
  <td data-label="Profiles"><${Text} value=${profiles?.join(", ")} /></td>`;

const clientDetails = (client) => html`
  <p>
    ${client.dpop_bound_access_tokens ? html`Its tokens are <b>bound to its key</b> (DPoP), so a stolen one is useless. `
      : html`Its tokens are <b>not bound</b> to a key, so anyone who has one can use it. `}
    <a href=${href("access", { application: client.name })}>View application</a>
  </p>`;

export const Clients = ({ issuer }) => html`
  <${Members} issuer=${issuer} kind=${kinds.client} title="OAuth clients" cells=${clientCells} details=${clientDetails}
    empty="None yet. A client gets its tokens at the token endpoint."
    columns=${["Client ID", "Grant types", "Profiles", ""]} />`;
