// One issuer, and its actions.
import { Action, ActionDialog, command, Loaded, Problem, useRights } from "../../parts/actions.js";
import { get, path, request, useLoad } from "../../parts/api.js";
import { Field, Notice, Tag } from "../../parts/controls.js";
import { html, useState } from "../../parts/html.js";
import { useCommands } from "../../parts/keyboard.js";
import { href } from "../../parts/route.js";
import { listOf, Text } from "../../parts/text.js";
import { duration, Time } from "../../parts/time.js";
import { Facts } from "./facts.js";
import { Restored } from "./listing.js";
import { Events, IfRotated, isSymmetric, Lanes, NextRotation, pendingOf, signerOf } from "./rotation.js";
import { Reason, reasonFlag, StateDialog, useChange, Versions } from "./versions.js";

export function Issuer({ name, onChange }) {
  const read = useLoad((signal) => get(path`jwt/issuers/${name}`, {}, signal), [name]);
  if (read.error?.status === 404) return html`<${Notice} tone="warn">There is no issuer <b><${Text} value=${name} /></b>.<//>`;
  return html`<${Loaded} from=${read}>${(issuer) => html`<${Details} issuer=${issuer} stale=${!!read.error} reload=${() => (read.reload(), onChange())} />`}<//>`;
}

function Details({ issuer, stale, reload }) {
  const { name, versions } = issuer;
  // The schedule changes only with the revision, so it needs no refresh of its own.
  const schedule = useLoad((signal) => get(path`jwt/rotation/${name}`, {}, signal), [issuer.revision, stale], { once: true });
  const at = { rotate: path`jwt/rotate/${name}`, cancel: path`jwt/rotation/${name}/cancel`, state: path`jwt/issuers/${name}/state`,
    compromise: path`jwt/compromise/${name}`, grants: path`jwt/grants/${name}` };
  const lacks = useRights(Object.values(at));
  const change = useChange(reload);
  const { open, setOpen } = change;
  const pending = pendingOf(issuer), signer = signerOf(issuer);
  const main = pending ? { label: "Cancel the rotation…", lacks: lacks(at.cancel, "update"), run: () => setOpen({ cancel: pending.version }) }
    : { label: "Rotate…", key: "r", lacks: lacks(at.rotate, "update"), run: () => setOpen({ rotate: true }) };
  const compromise = { label: "A key is compromised…", lacks: lacks(at.compromise, "update", "sudo"), run: () => setOpen({ compromise: true }) };
  useCommands([main, compromise].filter((action) => !action.lacks));

  return html`
    <section class="box">
      <div class="pad stack">
        <${NextRotation} issuer=${issuer} schedule=${schedule.data} />
        ${!issuer.active_version && html`
          <${Notice} tone="bad">This issuer issues no tokens now: version ${signer?.version} is ${signer?.state}. Re-enable it, or rotate.<//>`}
        ${versions.some((v) => v.state === "suspended") && html`<${Restored} key=${issuer.revision} issuer=${name} />`}
        <div class="row">
          <${Action} kind=${pending ? "" : "primary"} lacks=${main.lacks} shortcut=${main.key} onClick=${main.run}>${main.label}<//>
          <${Action} kind="danger" lacks=${compromise.lacks} onClick=${compromise.run}>${compromise.label}<//>
          <a href=${href("audit", { key: name })}>Who used it?</a>
        </div>
        ${change.notice}
        <${Problem} error=${schedule.error} />
      </div>
      ${schedule.data ? html`<${Lanes} issuer=${issuer} timeline=${schedule.data.timeline} />` : !schedule.error && html`<div class="lanes" aria-busy="true" />`}
    </section>
    <div class="columns">
      <${Facts} issuer=${issuer} lacksGrants=${lacks(at.grants, "update")}>
        ${schedule.data && html`<${Events} issuer=${issuer} timeline=${schedule.data.timeline} />`}
        <${Versions} versions=${versions.slice(-50)} total=${versions.length} lacks=${lacks(at.state, "update")} onMove=${(move) => setOpen({ move })}
          columns=${{ "Key id": (v) => html`<code><${Text} value=${v.kid} /></code>${v.imported && " (imported)"}` }} />
      <//>
    </div>
    ${open?.rotate && html`
      <${ActionDialog} title="Rotate the key of ${name}" confirm="Rotate" command=${command`signet issuer rotate ${name}`}
        ...${change.dialog(at.rotate, {}, "The rotation was started.")}>
        <p><${IfRotated} issuer=${issuer} /> You can cancel the rotation until the new version signs.</p>
        ${signer?.imported && html`<${Notice} tone="warn">Version ${signer.version} was imported, and can never sign again once the new, generated one does.
          Whoever has it on record, and does not fetch the published keys, will refuse the new tokens.<//>`}
      <//>`}
    ${open?.cancel && html`
      <${ActionDialog} title="Cancel the rotation of ${name}" confirm="Erase version ${open.cancel}" command=${command`signet issuer cancel-rotation ${name}`}
        ...${change.dialog(at.cancel, {}, "The rotation was cancelled.")}>
        <p>Version ${open.cancel} has signed nothing, so no token is affected.${issuer.rotation.period > 0 && " The rotation period starts again."}</p>
      <//>`}
    ${open?.compromise && html`<${Compromise} issuer=${issuer} at=${at.compromise} change=${change} />`}
    ${open?.move && html`
      <${StateDialog} change=${change} at=${at.state} version=${open.move} back=${[open.move.retirement_time ? "retired" : "active"]}
        commandFor=${(state, reason) => command`signet issuer state ${name} ${open.move.kid} ${state} ${reason}`}>
        Signet refuses the tokens of this version at once${!isSymmetric(issuer) && ", and other verifiers when their cached key set expires"}.
        ${open.move.state === "active" && html` <b>The issuer stops issuing tokens.</b>`}
      <//>`}`;
}

// The button works only after a dry run for the chosen version.
function Compromise({ issuer, at, change }) {
  const { name } = issuer;
  const [kid, setKID] = useState(signerOf(issuer)?.kid);
  const [reason, setReason] = useState("");
  const [typed, setTyped] = useState("");
  const { data, error } = useLoad((signal) => request("POST", at, { body: { kid, dry_run: true }, signal }), [kid, issuer.revision], { once: true });
  const choices = issuer.versions.filter((v) => v.kid === kid || !["compromised", "destroyed"].includes(v.state)).reverse();
  const version = choices.find((v) => v.kid === kid)?.version;
  return html`
    <${ActionDialog} title="A key of ${name} is compromised" confirm="Mark version ${version} compromised" danger
      ready=${!!data && !!reason.trim() && typed === name} command=${command`signet issuer compromise ${name} ${kid} ${reasonFlag(reason)}`}
      ...${change.dialog(at, { kid, reason }, `Version ${version} was marked compromised.`)}>
      <${Field} label="Version" options=${choices.map((v) => [v.kid, `${v.version}, ${v.state}: ${v.kid}`])} value=${kid} onChange=${setKID} />
      <div class="stack" aria-live="polite" aria-busy=${!data && !error}>
        ${data ? html`<${Impact} issuer=${issuer} answer=${data} />` : error ? html`<${Problem} error=${error} />` : "Waiting for the dry run…"}
      </div>
      <${Reason} required value=${reason} onChange=${setReason} />
      <${Field} label="Type ${name} to confirm" mono required value=${typed} onChange=${setTyped} />
    <//>`;
}

function Impact({ issuer, answer: { data: impact, warnings } }) {
  const { version, signed_since, next_version, next_unknown, profiles } = impact;
  const cached = !isSymmetric(issuer);
  const until = html`<b>until <${Time} value=${impact.cached_until} /></b>`;
  return html`
    <p><${Tag}>Dry run<//> Nothing has changed yet. If you confirm now:</p>
    <ul class="impact">
      <li>Signet <b>refuses every token of version ${version}</b> at once. ${signed_since
        ? html`It signed from <${Time} value=${signed_since} /> to <${Time} value=${impact.signed_until} />.` : "It has signed nothing here."}</li>
      <li>${version !== signerOf(issuer)?.version ? (next_version ? `Version ${next_version} goes on signing.` : "No version signs, as before.") : html`
        ${next_version ? `Version ${next_version}` : "A new version"} signs at once.
        ${cached && next_unknown && html` Verifiers with a cached key set may <b>refuse its tokens</b> for up to ${duration(issuer.jwks_max_age)}.`}`}</li>
      ${cached && html`<li>Verifiers that do not ask Signet may accept forged tokens ${until}, when their cached key set expires.</li>`}
      ${profiles.length > 0 && html`<li>Affected profiles: <${Text} value=${listOf(profiles)} />.</li>`}
      ${warnings?.map((text) => html`<li>Warning: <${Text} value=${text} fold=${2000} /></li>`)}
      <li><b>This cannot be undone.</b></li>
    </ul>`;
}
