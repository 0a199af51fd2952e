// The lists of issuers and foreign issuers.
import { Loaded } from "../../parts/actions.js";
import { Edit } from "../../parts/form.js";
import { Heading } from "../../parts/frame.js";
import { html, useState } from "../../parts/html.js";
import * as kinds from "../../parts/kinds.js";
import { Table, Tabs } from "../../parts/layout.js";
import { Deleted, Find, Pages, useListing } from "../../parts/listing.js";
import { go, href } from "../../parts/route.js";
import { Text } from "../../parts/text.js";
import { duration } from "../../parts/time.js";
import { FirstToken } from "./first.js";
import { Foreign, NoForeignIssuer } from "./foreign.js";
import { Issuer } from "./issuer.js";
import { certificateTone } from "./outbound.js";
import { pendingOf, signerOf } from "./rotation.js";

const views = { "": "Issuers", foreign: "Foreign issuers", deleted: "Deleted" };

export default function Issuers({ params, handedOver }) {
  const filters = Object.fromEntries(params), view = Object.hasOwn(views, filters.show) ? filters.show : "";
  if (filters.foreign) return html`<${Foreign} key=${filters.foreign} name=${filters.foreign} />`;
  if (filters.issuer) return html`<${Issuer} key=${filters.issuer} name=${filters.issuer} />`;
  const tabs = Object.entries(views)
    .map(([show, label]) => ({ label, link: href("issuers", { show }), current: show === view }));
  return html`
    <${Heading} title="Issuers">
      <${Edit} look="primary" kind=${kinds.issuer} onDone=${(issuer) => go("issuers", { issuer })}>Create issuer<//>
    <//>
    <${Tabs} label="Kind of issuer" tabs=${tabs} />
    ${view === "deleted" ? html`<${Deleted} at="jwt/issuers" kind="issuer" />`
      : html`<${view ? ForeignList : OwnList} filters=${filters} handedOver=${handedOver} />`}`;
}

function OwnList({ filters, handedOver }) {
  const listing = useListing("jwt/issuers", filters, 50);
  const [made, setMade] = useState(); // once begun, the first steps stay until the list is left
  const onMade = (next) => (setMade(next), listing.reload());
  return html`
    ${(made || listing.empty) && html`<${FirstToken} made=${made} onMade=${onMade} handedOver=${handedOver} />`}
    ${!listing.empty && html`
      <${List} label="Find an issuer" field="issuer" ...${{ filters, listing }} statusOf=${ownStatus} />`}`;
}

function ForeignList({ filters }) {
  const listing = useListing("jwt/foreign", filters, 50);
  return listing.empty ? html`<${NoForeignIssuer} />`
    : html`<${List} label="Find a foreign issuer" field="foreign" ...${{ filters, listing }} statusOf=${foreignStatus} />`;
}

const List = ({ label, field, filters, listing, statusOf }) => html`
  <div class="stack">
    <div class="row toolbar"><${Find} screen="issuers" ...${{ label, field, filters, listing }} /></div>
    <${Loaded} from=${listing}>${(rows) => rows.length > 0 && html`
      <${Table} class="members-list" columns=${["Name", "Issuer (iss)", "Algorithm", "Status"]}>
        ${rows.map(({ name, info }) => html`
          <tr key=${name}>
            <th scope="row">
              <a class="name" data-row href=${href("issuers", { [field]: name })}><${Text} value=${name} /></a>
            </th>
            ${!info ? html`<td colspan="3" class="muted">Open it for details</td>` : html`
              <td class="full"><code><${Text} value=${[info.issuer].flat().join(", ")} /></code></td>
              <td>${info.alg ?? info.algs?.join(", ")}</td>
              <td class=${statusOf(info)[0]}>${statusOf(info)[1]}</td>`}
          </tr>`)}
      <//>`}
    <//>
    <${Pages} screen="issuers" filters=${filters} listing=${listing} />
  </div>`;

const foreignStatus = ({ closed, keys_error }) =>
  closed ? ["bad", "Closed by a restore"] : keys_error ? ["bad", "JWKS unavailable"] : ["muted", "Active"];

function ownStatus(issuer) {
  const { active_version, rotation, outbound } = issuer;
  const pending = pendingOf(issuer), expiry = outbound && certificateTone(signerOf(issuer));
  if (!active_version) return ["bad", "Not signing"];
  if (expiry) return [expiry, `Outbound, certificate ${expiry === "bad" ? "expired" : "expires soon"}`];
  if (pending) return ["muted", `Version ${pending.version} is pending`];
  if (issuer.device) return ["muted", `${outbound ? "Outbound, in" : "In"} the device ${issuer.device}`];
  if (outbound) return ["muted", "Outbound"];
  return rotation.period ? ["muted", `Rotates every ${duration(rotation.period)}`] : ["warn", "No automatic rotation"];
}
