// The full timeline of an issuer's key versions, as a table and as a picture.
import { Section } from "../../parts/controls.js";
import { html } from "../../parts/html.js";
import { listOf } from "../../parts/text.js";
import { Time, dateTime, duration, relative, timeOfDay, useNow } from "../../parts/time.js";
import { State } from "../../parts/versions.js";
import { Due, algOf, formerAlg, isPublished, signerOf } from "./rotation.js";

// The node lists no retirement for a version whose successor does not exist yet.
const eventsOf = (issuer, timeline) => timeline.flatMap((e) =>
  e.event === "active" && !e.kid ? [{ ...e, event: "retired", version: signerOf(issuer)?.version }, e] : e);

// What an event is called once it has happened and before, and what it means.
function wordsFor({ event, version }, issuer) {
  const suspended = issuer.versions.find((v) => v.version === version)?.state === "suspended";
  const keySet = isPublished(issuer, version), published = keySet ? "published" : "created";
  const fate = issuer.versions.find((v) => v.version === version)?.device ? "remains in the device" : "is erased";
  const former = formerAlg(issuer, version);
  const change = former ? `, with ${algOf(issuer, version)} instead of ${former}` : "";
  return {
    published: [`was ${published}`, `is ${published}`, keySet && "Verifiers can fetch it before it signs."],
    active: [
      `started signing${change}`, `starts signing${change}`, keySet && `Every cached JWKS has version ${version} by then.`,
    ],
    retired: ["was retired", "is retired", !suspended && `Tokens of version ${version} stay valid.`],
    suspended: ["was suspended"],
    compromised: ["was marked compromised"],
    removed: suspended ? ["", "is due for removal", "It is not removed while it is suspended."]
      : ["", "is removed", `Its last token has expired, and its key ${fate}.`],
  }[event] ?? [event, event];
}

/** The timeline as a table, with a row for each instant. */
export function Events({ issuer, timeline }) {
  useNow();
  const all = [...Map.groupBy(eventsOf(issuer, timeline), (e) => e.time + !e.expected).values()];
  const coming = all.filter(([e]) => e.expected);
  const rows = [...all.filter(([e]) => !e.expected).slice(-4), ...coming.slice(0, 30)];
  return html`
    <${Section} title="Events"
      tools=${rows.length < all.length && html`
        <span class="small">All events: <code>signet issuer rotation ${issuer.name}</code></span>`}>
      <table class="cards rotation-events">
        <thead><tr><th>When</th><th>What</th></tr></thead>
        <tbody>
          ${rows.map((events) => {
            const { time, expected } = events[0];
            return html`
              <tr class=${events === coming[0] ? "open" : ""}>
                <td>
                  <${Time} value=${time} /><p class="muted">${expected ? html`<${Due} time=${time} />` : relative(time)}</p>
                </td>
                <td>
                  ${events.map((e) => html`<b>Version ${e.version} ${wordsFor(e, issuer)[expected ? 1 : 0]}. </b>`)}
                  ${expected && html`<p class="muted">${events.map((e) => wordsFor(e, issuer)[2] || "").join(" ")}</p>`}
                </td>
              </tr>`;
          })}
        </tbody>
      </table>
    <//>`;
}

const phaseAfter = {
  published: "pending", active: "signs", retired: "verifies", suspended: "suspended", compromised: "compromised",
};
const mostLanes = 5;

function phaseAt(events, version, time) {
  let phase;
  for (const e of events) {
    // Retirement and removal do not end a suspension.
    if (e.version === version && e.at <= time && (phase !== "suspended" || e.event === "compromised")) {
      phase = phaseAfter[e.event];
    }
  }
  return phase;
}

// Draws one bar for each run of equal texts.
const bars = (texts, classOf) => texts.map((text, i) => {
  if (!text || text === texts[i - 1]) return null;
  const end = texts.findIndex((other, j) => j > i && other !== text);
  return html`<div class=${classOf(text)}
    style="grid-column: ${i + 1} / ${end < 0 ? -1 : end + 1}"><span>${text}</span></div>`;
});

/** The timeline as a picture. Events are evenly spaced: to scale, ten minutes of lead time would vanish in a period of 30 days. */
export function Lanes({ issuer, timeline }) {
  const now = useNow();
  const events = eventsOf(issuer, timeline).map((e) => ({ ...e, at: +new Date(e.time) }));
  const all = [...new Set(events.map((e) => e.version))].sort((a, b) => b - a), shown = all.slice(0, mostLanes);
  const secret = !all.some((version) => isPublished(issuer, version));
  const mixed = new Set(shown.map((version) => algOf(issuer, version))).size > 1;
  const timesOf = (expected) =>
    events.filter((e) => shown.includes(e.version) && !e.expected === !expected).map((e) => e.at);
  const past = [...new Set(timesOf(false))].slice(-2), coming = timesOf(true);
  const ticks = [...new Set([...past, ...coming])].sort((a, b) => a - b); // each starts a column
  const reached = Math.max(Math.min(now, ...coming), ticks[0]); // a late step has not happened
  const column = ticks.findLastIndex((tick) => tick <= reached);
  const part = column + 1 < ticks.length ? (reached - ticks[column]) / (ticks[column + 1] - ticks[column]) : 0.5;
  const position = (column + 0.08 + 0.84 * part) / ticks.length;
  const keySets = ticks.map((tick) => {
    const versions = all.filter((v) =>
      isPublished(issuer, v) && ["pending", "signs", "verifies"].includes(phaseAt(events, v, tick))).reverse();
    return secret ? "nothing: only Signet can verify"
      : versions.length > 4 ? `${versions.length} versions` : listOf(versions) || "no key";
  });
  return html`
    <div class="lanes" role="img" aria-label="The rotation as a picture. The table below says the same."
      style="--columns: ${ticks.length}; --now: ${100 * position}%">
      <div class="lane">
        <p class="muted">UTC, not to scale</p>
        <div class="axis">
          <b class="bad">now ${timeOfDay(now)}</b>
          ${ticks.map((tick) => html`<p>${timeOfDay(tick)}<br />${dateTime(tick).slice(0, 10)}</p>`)}
        </div>
      </div>
      ${shown.map((version) => html`
        <div class="lane">
          <p><b>Version ${version}</b> <${State}
            state=${issuer.versions.find((v) => v.version === version)?.state ?? "planned"} />
            ${mixed && html`<span class="muted alg">${algOf(issuer, version)}</span>`}</p>
          <div class="track">${bars(ticks.map((tick) => phaseAt(events, version, tick)), (phase) => `phase-${phase}`)}</div>
        </div>`)}
      <div class="lane">
        <p>
          <b>Verifiers see</b>
          ${!secret && html` <span class="muted nowrap">up to ${duration(issuer.jwks_max_age)} late</span>`}
        </p>
        <div class="track">${bars(keySets, () => "key-set")}</div>
      </div>
      ${events.some((e) => !e.kid) && html`
        <p class="muted">The old version gets its removal time when the rotation starts.</p>`}
      ${all.length > mostLanes && html`
        <p class="muted">Only the newest ${mostLanes} of ${all.length} versions have a lane.</p>`}
    </div>`;
}
