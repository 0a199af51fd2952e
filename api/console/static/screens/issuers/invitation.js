// Where every log-in lands, a cluster without issuers points to the first steps.
import { useRights } from "../../parts/actions.js";
import { list, useLoad } from "../../parts/api.js";
import { html } from "../../parts/html.js";
import { href } from "../../parts/route.js";

export function Invitation() {
  const lacks = useRights(["jwt/issuers/"]); // a denied list would count toward an alarm
  const { data } = useLoad(lacks.known && !lacks("jwt/issuers/", "list") && ((signal) => list("jwt/issuers", { limit: 1 }, signal)), [], { once: true });
  return data?.keys.length === 0 && html`
    <section class="box pad row" aria-label="First steps">
      <p class="spacer invitation"><b>This cluster has no issuer yet.</b> Issue and verify a first token, or create a key that signs or encrypts.</p>
      <a class="button primary" href=${href("issuers")}>Get a first token</a>
      <a class="button" href=${href("issuers", { mount: "transit" })}>Go to keys</a>
    </section>`;
}
