// Adds up the counts of a search by outcome.
import { Problem } from "../../parts/actions.js";
import { Button } from "../../parts/controls.js";
import { html } from "../../parts/html.js";
import { number } from "../../parts/text.js";
import { outcomes } from "../../parts/usage.js";

export const emptyTally = () => ({ ok: 0, refused: 0, failed: 0, all: 0 });
export const totalOf = (tallies) =>
  tallies.reduce((sum, t) => Object.fromEntries(Object.entries(sum).map(([name, n]) => [name, n + t[name]])), emptyTally());
export const outcomesIn = (t) => Object.keys(outcomes).filter((o) => t[o]);
export const describe = (t) => outcomesIn(t).map((o) => `${number(t[o])} ${outcomes[o]}`).join(", ") || "no requests";

/** Adds up the pages of a count whose last field is the outcome. Returns a Map from keyOf(group) to tallies. */
export function talliesOf(pages, keyOf) {
  const tallies = new Map();
  for (const group of pages.flatMap((page) => page.groups ?? [])) {
    const key = keyOf(group), outcome = group.values.at(-1);
    if (!tallies.has(key)) tallies.set(key, emptyTally());
    tallies.get(key)[outcome === "ok" || outcome === "refused" ? outcome : "failed"] += group.requests;
    tallies.get(key).all += group.requests;
  }
  return tallies;
}

/** Says how far an unfinished search has come, or returns "". */
export function progressOf(answer) {
  const { step, done, total } = answer.pages.at(-1)?.progress ?? {};
  if (!total) return "";

  const goal = step === "descendants" ? " for the token's descendants" : "";
  return `Checked ${Math.floor(100 * done / total)}% of ${number(total)} records${goal}.`;
}

/** Says that a count is not whole yet. */
export const Progress = ({ answer }) => html`
  <${Problem} error=${answer.error} />
  ${answer.busy ? html`<p class="small muted" aria-busy="true">Counting… ${progressOf(answer)}</p>`
    : answer.unread && html`
    <p class="row small warn">
      The newer part of the period is not counted yet. <${Button} kind="small" onClick=${answer.more}>Continue counting<//>
    </p>`}`;
