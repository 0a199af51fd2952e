// One issuer, and its actions.
import { algorithms } from "../../jose/algorithms.js";
import { Action, ActionDialog, command, Loaded, Problem, useRights } from "../../parts/actions.js";
import { get, path, request, useLoad } from "../../parts/api.js";
import { Button, Field, Notice, Tag } from "../../parts/controls.js";
import { html, useState } from "../../parts/html.js";
import { useCommands } from "../../parts/keyboard.js";
import { href } from "../../parts/route.js";
import { listOf, Text } from "../../parts/text.js";
import { duration, Time } from "../../parts/time.js";
import { Facts } from "./facts.js";
import { Restored } from "./listing.js";
import { Activate, canActivate, ForPartner, Outlook } from "./outbound.js";
import { algOf, Events, IfRotated, isPublished, isSymmetric, Lanes, NextRotation, pendingOf, signerOf } from "./rotation.js";
import { Reason, reasonFlag, StateDialog, useChange, Versions } from "./versions.js";

export function Issuer({ name, onChange }) {
  const read = useLoad((signal) => get(path`jwt/issuers/${name}`, {}, signal), [name]);
  if (read.error?.status === 404) return html`<${Notice} tone="warn">There is no issuer <b><${Text} value=${name} /></b>.<//>`;
  return html`<${Loaded} from=${read}>${(issuer) => html`<${Details} issuer=${issuer} stale=${!!read.error} reload=${() => (read.reload(), onChange())} />`}<//>`;
}

function Details({ issuer, stale, reload }) {
  const { name, versions, outbound } = issuer;
  // The schedule changes only with the revision, so it needs no refresh of its own.
  const schedule = useLoad((signal) => get(path`jwt/rotation/${name}`, {}, signal), [issuer.revision, stale], { once: true });
  const at = { rotate: path`jwt/rotate/${name}`, cancel: path`jwt/rotation/${name}/cancel`, state: path`jwt/issuers/${name}/state`,
    compromise: path`jwt/compromise/${name}`, grants: path`jwt/grants/${name}`, revoke: path`jwt/revoke/${name}`, activate: path`jwt/rotation/${name}/activate` };
  const lacks = useRights([...Object.values(at), path`jwt/issuers/${name}`]);
  const change = useChange(reload);
  const { open, setOpen } = change;
  const pending = pendingOf(issuer), signer = signerOf(issuer);
  const main = pending ? { label: "Cancel the rotation…", lacks: lacks(at.cancel, "update"), run: () => setOpen({ cancel: pending.version }) }
    : { label: "Rotate…", key: "r", lacks: lacks(at.rotate, "update"), run: () => setOpen({ rotate: true }) };
  const compromise = { label: "A key is compromised…", lacks: lacks(at.compromise, "update", "sudo"), run: () => setOpen({ compromise: true }) };
  const activate = outbound && pending && { label: `Activate version ${pending.version}…`, lacks: lacks(at.activate, "update"), run: () => setOpen({ activate: pending }) };
  useCommands([activate, main, compromise].filter((action) => action && !action.lacks));
  const signing = (v) => v.version === issuer.active_version ? "now" : canActivate(issuer, v) && (lacks(at.activate, "update") ? "can be activated" : html`
    <${Button} kind="small nowrap" aria-label="${v.activation_time ? "Go back to" : "Activate"} version ${v.version}" onClick=${() => setOpen({ activate: v })}>
      ${v.activation_time ? "Go back…" : "Activate…"}
    <//>`);
  const columns = {
    Algorithm: (v) => algOf(issuer, v.version),
    "Key id": (v) => html`<code><${Text} value=${v.kid} /></code>${v.imported && " (imported)"}`,
    ...outbound && { Signing: signing },
  };
  const events = schedule.data && html`<${Events} issuer=${issuer} timeline=${schedule.data.timeline} />`;

  return html`
    <section class="box">
      <div class="pad stack">
        <${outbound ? Outlook : NextRotation} issuer=${issuer} schedule=${schedule.data} />
        ${!issuer.active_version && html`
          <${Notice} tone="bad">This issuer issues no tokens now${outbound ? ". Activate or re-enable a version whose key the partner has on record."
            : `: version ${signer?.version} is ${signer?.state}. Re-enable it, or rotate.`}<//>`}
        ${versions.some((v) => v.state === "suspended") && html`<${Restored} key=${issuer.revision} issuer=${name} />`}
        <div class="row">
          ${activate && html`<${Action} kind="primary" lacks=${activate.lacks} onClick=${activate.run}>${activate.label}<//>`}
          <${Action} kind=${pending ? "" : "primary"} lacks=${main.lacks} shortcut=${main.key} onClick=${main.run}>${main.label}<//>
          <${Action} kind="danger" lacks=${compromise.lacks} onClick=${compromise.run}>${compromise.label}<//>
          <a href=${href("audit", { key: name })}>Who used it?</a>
        </div>
        ${change.notice}
        <${Problem} error=${schedule.error} />
      </div>
      ${!outbound && (schedule.data ? html`<${Lanes} issuer=${issuer} timeline=${schedule.data.timeline} />`
        : !schedule.error && html`<div class="lanes" aria-busy="true" />`)}
    </section>
    <div class="columns">
      <${Facts} issuer=${issuer} lacks=${lacks} onChange=${reload}>
        ${outbound ? html`<${ForPartner} issuer=${issuer} />` : events}
        <${Versions} versions=${versions.slice(-50)} total=${versions.length} lacks=${lacks(at.state, "update")} onMove=${(move) => setOpen({ move })}
          columns=${columns} />
        ${outbound && events}
      <//>
    </div>
    ${open?.rotate && html`<${Rotate} issuer=${issuer} at=${at.rotate} change=${change} />`}
    ${open?.activate && html`<${Activate} issuer=${issuer} version=${open.activate} at=${at.activate} change=${change} />`}
    ${open?.cancel && html`
      <${ActionDialog} title="Cancel the rotation of ${name}" confirm="Erase version ${open.cancel}" command=${command`signet issuer cancel-rotation ${name}`}
        ...${change.dialog(at.cancel, {}, "The rotation was cancelled.")}>
        <p>Version ${open.cancel} has signed nothing, so no token is affected.${issuer.rotation.period > 0 && " The rotation period starts again."}</p>
      <//>`}
    ${open?.compromise && html`<${Compromise} issuer=${issuer} at=${at.compromise} change=${change} />`}
    ${open?.move && html`
      <${StateDialog} change=${change} at=${at.state} version=${open.move} back=${[open.move.retirement_time ? "retired" : "active"]}
        commandFor=${(state, reason) => command`signet issuer state ${name} ${open.move.kid} ${state} ${reason}`}>
        ${outbound ? "This version cannot sign while it is suspended. The partner does not learn of it."
          : `Signet refuses the tokens of this version at once${isPublished(issuer, open.move.version) ? ", and other verifiers when their cached key set expires" : ""}.`}
        ${open.move.version === issuer.active_version && html` <b>The issuer stops issuing tokens.</b>`}
      <//>`}`;
}

const algHint = "kube-apiserver's --oidc-* flags and Entra's federation take RS256 only.";

function Rotate({ issuer, at, change }) {
  const { name, outbound } = issuer, signer = signerOf(issuer);
  const [alg, setAlg] = useState(issuer.alg);
  const other = alg !== issuer.alg;
  const choices = [...algorithms.keys()].filter((one) => outbound || isSymmetric(issuer) || !one.startsWith("HS")); // verifiers could not follow to a shared secret
  return html`
    <${ActionDialog} title="Rotate the key of ${name}" confirm="Rotate" command=${command`signet issuer rotate ${name} ${other ? ["--alg", alg] : []}`}
      ...${change.dialog(at, other ? { alg } : {}, outbound ? "The new version was created." : "The rotation was started.")}>
      <p>${outbound ? `Version ${issuer.latest_version + 1} is created, and waits. Register its key with the partner, and then activate it.`
        : html`<${IfRotated} issuer=${issuer} alg=${alg} />`} You can cancel the rotation until the new version signs.</p>
      <${Field} label="Algorithm of the new version" options=${choices.map((one) => [one, one === issuer.alg ? `${one}, as now` : one])} value=${alg} onChange=${setAlg}
        hint=${!outbound && algHint} />
      ${other && !outbound && html`<${Notice} tone="warn">A verifier with a list of algorithms needs both ${issuer.alg} and ${alg} on it before the new version signs.<//>`}
      ${signer?.imported && !outbound && html`<${Notice} tone="warn">Version ${signer.version} was imported, and can never sign again once the new, generated one does.
        ${" "}Whoever has it on record, and does not fetch the published keys, will refuse the new tokens.<//>`}
    <//>`;
}

// The button works only after a dry run for the chosen version.
function Compromise({ issuer, at, change }) {
  const { name } = issuer;
  const [kid, setKID] = useState(signerOf(issuer)?.kid);
  const [reason, setReason] = useState("");
  const [typed, setTyped] = useState("");
  const { data, error } = useLoad((signal) => request("POST", at, { body: { kid, dry_run: true }, signal, ownWarnings: true }), [kid, issuer.revision], { once: true });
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
  const { outbound } = issuer, cached = isPublished(issuer, version);
  const until = html`<b>until <${Time} value=${impact.cached_until} /></b>`;
  return html`
    <p><${Tag}>Dry run<//> Nothing has changed yet. If you confirm now:</p>
    <ul class="impact">
      <li>${outbound ? html`Version ${version} <b>never signs again</b>.` : html`Signet <b>refuses every token of version ${version}</b> at once.`} ${signed_since
        ? html`It signed from <${Time} value=${signed_since} /> to <${Time} value=${impact.signed_until} />.` : "It has signed nothing here."}</li>
      <li>${version !== signerOf(issuer)?.version ? (next_version ? `Version ${next_version} goes on signing.` : "No version signs, as before.")
        : outbound ? html`The issuer <b>issues no tokens</b> until you activate another version.` : html`
        ${next_version ? `Version ${next_version}` : "A new version"} signs at once.
        ${cached && next_unknown && html` Verifiers with a cached key set may <b>refuse its tokens</b> for up to ${duration(issuer.jwks_max_age)}.`}`}</li>
      ${cached && html`<li>Verifiers that do not ask Signet may accept forged tokens ${until}, when their cached key set expires.</li>`}
      ${profiles.length > 0 && html`<li>Affected profiles: <${Text} value=${listOf(profiles)} />.</li>`}
      ${warnings?.map((text) => html`<li>Warning: <${Text} value=${text} fold=${2000} /></li>`)}
      <li><b>This cannot be undone.</b></li>
    </ul>`;
}
