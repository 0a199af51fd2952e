// Issuers, foreign issuers and transit keys are three views, so that only one of them refreshes.
import { Command } from "../../parts/actions.js";
import { Box, Segments } from "../../parts/controls.js";
import { Heading } from "../../parts/frame.js";
import { html } from "../../parts/html.js";
import { go } from "../../parts/route.js";
import { duration } from "../../parts/time.js";
import { ForeignIssuers } from "./foreign.js";
import { Issuer } from "./issuer.js";
import { Keys } from "./keys.js";
import { Deleted, Picker, useListing, useOpened } from "./listing.js";
import { certificateTone } from "./outbound.js";
import { pendingOf, signerOf } from "./rotation.js";

const views = { issuers: [Issuers, {}], foreign: [ForeignIssuers, { show: "foreign" }], keys: [Keys, { mount: "transit" }] };

export default function Screen({ params }) {
  const view = params.get("mount") || params.get("key") ? "keys" : params.get("foreign") || params.get("show") === "foreign" ? "foreign" : "issuers";
  const filters = Object.fromEntries(params);
  return html`
    <${Heading} title="Issuers and keys">
      <${Segments} label="Show" options=${{ issuers: "Issuers", foreign: "Foreign issuers", keys: "Transit keys" }} value=${view}
        onChange=${(to) => go("issuers", views[to][1])} />
    <//>
    <${views[view][0]} filters=${filters} />`;
}

function Issuers({ filters }) {
  const listing = useListing("jwt/issuers", filters, 8), name = useOpened(listing, filters.issuer);
  return html`
    <${Picker} label="Find an issuer" field="issuer" name=${name} filters=${filters} listing=${listing} outlook=${outlook} />
    ${name ? html`<${Issuer} key=${name} name=${name} onChange=${listing.reload} />` : listing.empty && html`
      <${Box} title="No issuer yet">
        <div class="pad stack">
          <p>An issuer signs JWTs with a key of its own, and publishes the public keys for verifiers.</p>
          <${Command} text="signet issuer create acme --issuer https://signet.example/issuers/acme --rotation-period 30d" />
        </div>
      <//>`}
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
