// Issuers, foreign issuers and transit keys are three views, so that only one of them refreshes.
import { Segments } from "../../parts/controls.js";
import { Edit } from "../../parts/form.js";
import { Heading } from "../../parts/frame.js";
import { html, useState } from "../../parts/html.js";
import * as kinds from "../../parts/kinds.js";
import { go } from "../../parts/route.js";
import { duration } from "../../parts/time.js";
import { FirstToken } from "./first.js";
import { ForeignIssuers } from "./foreign.js";
import { Issuer } from "./issuer.js";
import { Key } from "./key.js";
import { Keys, mountOf } from "./keys.js";
import { Deleted, Picker, useListing, useOpened } from "./listing.js";
import { certificateTone } from "./outbound.js";
import { pendingOf, signerOf } from "./rotation.js";

const views = { issuers: [Issuers, {}], foreign: [ForeignIssuers, { show: "foreign" }], keys: [Keys, { mount: "transit" }] };

export default function Screen({ params, handedOver }) {
  const view = params.get("mount") ? "keys" : params.get("foreign") || params.get("show") === "foreign" ? "foreign" : "issuers";
  const filters = Object.fromEntries(params);
  if (filters.key) return html`<${Key} key=${filters.mount + "/" + filters.key} mount=${mountOf(filters)} name=${filters.key} filters=${filters} />`;
  return html`
    <${Heading} title="Issuers and keys">
      <${Segments} label="Show" options=${{ issuers: "Issuers", foreign: "Foreign issuers", keys: "Transit keys" }} value=${view}
        onChange=${(to) => go("issuers", views[to][1])} />
    <//>
    <${views[view][0]} filters=${filters} handedOver=${handedOver} />`;
}

function Issuers({ filters, handedOver }) {
  const listing = useListing("jwt/issuers", filters, 8), name = useOpened(listing, filters.issuer);
  const [made, setMade] = useState(); // once begun, the first steps stay until the screen is left
  const open = (issuer) => (listing.reload(), go("issuers", { issuer }));
  const onMade = (next) => (setMade(next), next.issuer !== made?.issuer && open(next.issuer));
  return html`
    ${(made || listing.empty) && html`<${FirstToken} made=${made} onMade=${onMade} handedOver=${handedOver} />`}
    ${!listing.empty && html`
      <${Picker} label="Find an issuer" field="issuer" name=${name} filters=${filters} listing=${listing} outlook=${outlook}>
        <${Edit} kind=${kinds.issuer} onDone=${open}>New issuer…<//>
      <//>`}
    ${name && html`<${Issuer} key=${name + "/" + made?.profile} name=${name} onChange=${listing.reload} />`}
    ${listing.rows && html`<${Deleted} at="jwt/issuers" kind="issuer" />`}`;
}

function outlook(issuer) {
  const { active_version, rotation, outbound } = issuer, pending = pendingOf(issuer), expiry = certificateTone(signerOf(issuer));
  if (!active_version) return ["bad", `${outbound ? "outbound, " : ""}issues no tokens`];
  if (outbound && expiry) return [expiry, `outbound, its certificate ${expiry === "bad" ? "has expired" : "expires soon"}`];
  if (outbound) return ["muted", pending ? `outbound, version ${pending.version} waits` : "outbound"];
  if (pending) return ["muted", `version ${pending.version} is pending`];
  return rotation.period ? ["muted", `rotates every ${duration(rotation.period)}`] : ["warn", "no automatic rotation"];
}
