// An issuer's rotation and its next steps. Every time comes from the node.
import { Command, Loaded, command } from "../../parts/actions.js";
import { Notice, Section } from "../../parts/controls.js";
import { html } from "../../parts/html.js";
import { dayOf, duration, minuteOf, relative, useNow } from "../../parts/time.js";

export const isSymmetric = (issuer) => issuer.alg.startsWith("HS");
export const pendingOf = (issuer) => issuer.versions.find((v) => v.state === "pending");

/** The version that signs, or would sign if it were not suspended. */
export const signerOf = ({ versions, active_version }) => versions.find((v) => v.version === active_version)
  ?? versions.filter((v) => v.activation_time)
    .sort((a, b) => new Date(a.activation_time) - new Date(b.activation_time)).at(-1);

/** A version that does not exist yet has the issuer's algorithm, and so has each version of an older node. */
export const algOf = (issuer, version) => issuer.versions.find((v) => v.version === version)?.alg ?? issuer.alg;

// Returns the algorithm that a version replaces, if that is another one. Canceled versions never signed.
export function formerAlg(issuer, version) {
  const before = issuer.versions.findLast((v) => v.version < version && v.activation_time);
  return !issuer.outbound && before?.alg !== algOf(issuer, version) && before?.alg;
}

/** The node reports 0 for the default, which is also the minimum. */
const leadTime = (issuer) => duration(Math.max(issuer.rotation.lead_time ?? 0, 2 * issuer.jwks_max_age));

/** Reports whether a version's public key is, or will be, in the key set. */
export const isPublished = (issuer, version) => !issuer.outbound && !algOf(issuer, version).startsWith("HS");

// A step of the schedule can be late, but is not over until the node says so.
export function Due({ time }) {
  return new Date(time) > useNow() ? relative(time) : "as soon as the cluster can";
}

function Afterwards({ issuer }) {
  const old = signerOf(issuer)?.version;
  return !issuer.active_version ? `Version ${old} stays suspended.`
    : html`Version ${old} then only verifies, and is removed after its last token has expired.
      ${" "}Issued tokens stay valid.`;
}

export const IfRotated = ({ issuer, alg = issuer.alg }) => html`
  Version ${issuer.latest_version + 1} is ${alg.startsWith("HS") ? "created"
    : "published"} first, and takes over signing after the lead time of ${leadTime(issuer)}.
  ${" "}<${Afterwards} issuer=${issuer} />`;

/** Returns the next steps as [title, when]. Without the schedule, which needs its own permission, it has fewer. */
function stepsOf(issuer, timeline = []) {
  const signer = signerOf(issuer), verbs = { published: "Publish", active: "Switch to", removed: "Remove" };
  const coming = timeline.filter((e) => e.expected && verbs[e.event]).slice(0, 2);
  const verb = (e) => e.event === "published" && !isPublished(issuer, e.version) ? "Create" : verbs[e.event];
  return !issuer.active_version || !coming.length ? [] : [
    [`v${signer.version} is signing`, `Since ${dayOf(signer.activation_time)}`],
    ...coming.map((e) => [`${verb(e)} v${e.version}`, minuteOf(e.time)]),
  ];
}

function NextRotation({ issuer, schedule }) {
  const { name, rotation: { period }, active_version: active } = issuer;
  const pending = pendingOf(issuer), former = pending && formerAlg(issuer, pending.version);
  const valid = active > 0 && html` <span class="muted">Existing tokens stay valid.</span>`;
  if (pending) {
    return html`
      <p>Version ${pending.version} takes over signing <b><${Due} time=${pending.active_at} /></b>.${valid}</p>
      ${former && html`
        <${Notice} tone="warn">
          <b>The algorithm changes from ${former} to ${pending.alg}.</b> Verifiers must allow both by then.
        <//>`}`;
  }
  if (issuer.device) return html`<p>Keys in a device don't rotate automatically. To rotate, adopt the next device key.</p>`;
  if (schedule?.next_rotation) return html`<p>Next rotation <b><${Due} time=${schedule.next_rotation} /></b>.${valid}</p>`;
  return (schedule || !period) && html`
    <p>
      No rotation of ${name} is planned${active > 0 && `: version ${active} signs until you rotate`}.
      ${!period && " To rotate automatically, set a period:"}
    </p>
    ${!period && html`<${Command} text=${command`signet issuer config ${name} --rotation-period 30d`} />`}`;
}

export function Rotation({ issuer, schedule }) {
  const { period } = issuer.rotation, steps = stepsOf(issuer, schedule.data?.timeline);
  return html`
    <${Section} title="Key rotation"
      about="${period ? `Every ${duration(period)}` : "Manual"}, with a lead time of ${leadTime(issuer)}">
      <div class="stack"><${NextRotation} issuer=${issuer} schedule=${schedule.data} /></div>
      <${Loaded} from=${schedule}>${() => steps.length > 0 && html`
        <ol class="timeline">${steps.map(([title, when], i) => html`
          <li class=${i ? "" : "now"}><b>${title}</b><span class="muted small">${when}</span></li>`)}
        </ol>`}
      <//>
    <//>`;
}
