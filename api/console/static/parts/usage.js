// Shows the results of useCounts.
import { Notice } from "./controls.js";
import { lastDay, requestsIn } from "./counts.js";
import { html } from "./html.js";
import { Sentences } from "./pages.js";
import { count, number } from "./text.js";
import { dateTime, dayOf, minuteOf } from "./time.js";

export const outcomes = { ok: "successful", refused: "denied", failed: "failed or unknown" };

// The outcome is the last value of a group.
const outcomeOf = ({ values }) => Object.hasOwn(outcomes, values.at(-1)) ? values.at(-1) : "failed";
export const withOutcome = (groups, outcome) => groups.filter((group) => outcomeOf(group) === outcome);

function stepsOf({ groups, from, period: { step, length } }) {
  const byStep = Map.groupBy(groups, (group) => Math.min(length - 1, (Date.parse(group.start) - from) / step));
  return Array.from({ length }, (_, i) => byStep.get(i) ?? []);
}

const peakOf = (counts) => Math.max(1, ...stepsOf(counts).map(requestsIn));

/** One bar for each step of the period. The numbers beside it must say the same. */
const Bars = ({ counts, top }) => html`
  <span class="stacks" aria-hidden="true">
    ${stepsOf(counts).map((groups) => html`
      <span title=${groups[0] && `${dateTime(groups[0].start)} UTC: ${count(requestsIn(groups), "request")}`}>
        ${Object.keys(outcomes).map((outcome) => {
          const n = requestsIn(withOutcome(groups, outcome));
          return n > 0 && html`<i class=${outcome} style=${{ height: `${100 * n / top}%` }} />`;
        })}
      </span>`)}
  </span>`;

export function UsageChart({ counts, low }) {
  const { groups, from, missing, period } = counts;
  const peak = peakOf(counts), unit = 10 ** Math.floor(Math.log10(peak)), top = Math.ceil(peak / unit) * unit;
  const middle = from + period.step * period.length / 2;
  const ticks = period === lastDay ? [minuteOf(from), minuteOf(middle), "Now"] : [dayOf(from), "Today"];
  return html`
    <p class="totals">
      ${Object.entries(outcomes).map(([outcome, word]) => {
        const n = requestsIn(withOutcome(groups, outcome));
        return (n > 0 || outcome !== "failed") && html`
          <span><i class="swatch ${outcome}" />${missing.length > 0 && "At least "}<b>${number(n)}</b> ${word}</span>`;
      })}
    </p>
    <div class="plot ${low ? "low" : ""}" aria-hidden="true">
      <${Bars} counts=${counts} top=${top} />
      <p class="scale"><span>${number(top)}</span><span>0</span></p>
      <p>${ticks.map((tick) => html`<span>${tick}</span>`)}</p>
    </div>`;
}

export const Meter = ({ share, tone = "ok" }) => html`
  <div class="meter"><i class=${tone} style=${{ width: `${100 * share}%` }} /></div>`;

/** Says why any of the results of useCounts may be too low. */
export function Incomplete({ of }) {
  const reasons = [...new Set(of.flatMap((counts) => counts.data?.missing ?? []))];
  return reasons.length > 0 && html`
    <${Notice} tone="warn"><b>The usage numbers are incomplete.</b><${Sentences} list=${reasons} /><//>`;
}
