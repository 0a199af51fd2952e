// A token's state and history by jwt/status, and whether it was issued here.
import { Action, Command, Problem, command } from "../../parts/actions.js";
import { path, postUntilDone, useLoad } from "../../parts/api.js";
import { Section, Notice } from "../../parts/controls.js";
import { html, useLayoutEffect, useState } from "../../parts/html.js";
import { href } from "../../parts/route.js";
import { Text, capital, count, number } from "../../parts/text.js";
import { Time, timeOfDay } from "../../parts/time.js";
import { sentence } from "./verdict.js";

/** Returns { data, error, progress, busy, ask, forget }. It waits for `ask`, because every node searches its log. */
export function useHistory(issuer, token) {
  const key = JSON.stringify([issuer, token]);
  const [asked, setAsked] = useState({});
  const [progress, setProgress] = useState();
  const current = asked.key === key, forget = () => setAsked(({ round }) => ({ round }));
  useLayoutEffect(forget, [key]);
  const load = (signal) => postUntilDone(path`jwt/status/${issuer}`, { token }, signal, (answer) => setProgress(answer.progress));
  const { data, error } = useLoad(current && load, [asked], { once: true }), busy = current && !data && !error;
  return { data, error, progress, busy, forget, ask: () => busy || (setProgress(), setAsked(({ round = 0 }) => ({ key, round: round + 1 }))) };
}

/** Replaces the verdict, since verification accepts a forgery that has the real key's signature. */
export const leakVerdict = {
  tone: "bad", title: "Valid signature, never issued here: the key has leaked.", checks: [],
  text: "No node signed this token, so somebody else has the issuer's private key. Trust no token of that key.",
};

const states = new Map(Object.entries({
  active: "It is active.", expired: "It has expired.", revoked: "It is revoked.", used: "It is used up.", invalid: "It is invalid", unknown: "Its state is unknown.",
}));
const proofs = new Map(Object.entries({
  read_back: "Hashed from disk after a restart.", adopted: "Older than the hash tree.", failed: "The record does not match the hash tree.",
}));

const Event = ({ e }) => html`
  <li>
    <p>
      <b><${Text} value=${capital(e.kind)} /></b>
      ${(e.application ?? e.display_name) && html`${" "}for <${Text} value=${e.application ?? e.display_name} fold=${60} />`}
      ${e.remote && html`${" "}at <${Text} value=${e.remote} />`}${e.reason && html`: <${Text} value=${e.reason} />`}
    </p>
    <p class="row small muted">
      <${Time} value=${e.time} />
      <a class="check" href=${href("audit", { around: `${e.node}:${e.seq}`, record: `${e.node}:${e.seq}` })}><${Text} value="Record ${number(e.seq)} of ${e.node}" /></a>
    </p>
    ${e.other_token && html`<p class="small warn">This is about another token with the same jti, or another form of this one.</p>`}
    ${e.proof !== "tree" && html`<p class="small ${e.proof === "failed" ? "bad" : "muted"}">${proofs.get(e.proof) ?? "In no checkpoint."}</p>`}
  </li>`;

function Status({ issuer, origin, state, reason, kid, key_version, doubts = [], events = [], omitted, at }) {
  const leaked = origin === "never_issued", issued = origin === "issued";
  return html`
    <${Notice} tone=${leaked ? "bad" : issued && !doubts.length ? "good" : "warn"}>
      <p>
        <b>${leaked ? "Never issued here." : issued ? "Issued here." : "Unknown whether it was issued here."}</b>${" "}
        ${leaked ? html`Version ${key_version} of the issuer's key signed it elsewhere.`
          : html`<${Text} value=${(states.get(state) ?? sentence(state)) + (state === "invalid" ? `: ${reason}.` : "")} />`}
      </p>
      ${doubts.length > 0 && html`<p>${leaked || issued ? "This result has limits:" : "The reason:"}</p>`}
      <ul>${doubts.map((doubt) => html`<li><${Text} value=${sentence(doubt.message)} fold=${1000} /></li>`)}</ul>
    <//>
    ${leaked && (reason === "key_compromised" ? html`<p>The key is marked as compromised already. Make sure that verifiers have fetched the JWKS since.</p>` : html`
      <p>Choose “Mark as compromised” in the issuer's ⋯ menu. This also revokes the tokens that the key signed here.</p>
      <div><a class="button primary danger" href=${href("issuers", { issuer })}>Open the issuer</a></div>
      <${Command} text=${command`signet issuer compromise ${issuer} ${kid}`} />`)}
    ${events.length > 0 && html`<ol class="events" aria-label="Events, oldest first">${events.map((e) => html`<${Event} e=${e} />`)}</ol>`}
    <p class="small muted">
      ${omitted > 0 && `${count(omitted, "earlier event is", "earlier events are")} left out. `}
      Asked at ${timeOfDay(at)} UTC. Verifiers that use only the JWKS leave no record.
    </p>`;
}

export const History = ({ issuer, history: { data, error, progress, busy, ask }, lacks }) => html`
  <${Section} title="Token history">
    <div class="pad stack">
      <div><${Action} lacks=${lacks} aria-disabled=${busy} onClick=${ask}>Look up its history<//></div>
      ${busy && html`
        <p class="muted" role="status" aria-busy="true">
          ${progress ? `${capital(progress.pass)} the audit logs: ${number(progress.read)} of ${count(progress.of, "record")}…` : "Searching the audit logs…"}
        </p>`}
      <${Problem} error=${error} />
      ${data && html`<${Status} issuer=${issuer} ...${data} />`}
      ${(data || error) && html`<${Command} text=${command`signet jwt status ${issuer} token.jwt`} />`}
    </div>
  <//>`;
