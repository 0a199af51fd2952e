// The requests of a search over time.
import { html, useEffect, useRef, useState } from "../../parts/html.js";
import { number } from "../../parts/text.js";
import { dateTime, duration } from "../../parts/time.js";
import { outcomes } from "../../parts/usage.js";
import { periodText } from "./question.js";
import { Progress, describe, emptyTally, outcomesIn, talliesOf, totalOf } from "./tallies.js";

const day = 86400, steps = [1, 5, 15, 60, 300, 900, 3600, 6 * 3600, day, 7 * day, 28 * day, 364 * day];
const yearOne = Date.parse("0001-01-01T00:00Z"); // the server counts its buckets from here

/** Returns the width of a bar, in seconds. */
export const stepFor = (from, to) => steps.find((step) => to - from <= step * 120_000) ?? steps.at(-1);

/** It stays mounted while it loads, so that it keeps the focus when Enter narrows the period. */
export function Chart({ answer, period, from, to, step, onNarrow, children }) {
  const width = step * 1000, first = from - (from - yearOne) % width;
  const length = Math.max(1, Math.ceil((to - first) / width));
  const tallies = talliesOf(answer.pages, (g) =>
    Math.min(length - 1, (Date.parse(g.start) - first) / width)); // another node's clock may be ahead
  const bars = Array.from({ length }, (_, i) => tallies.get(i) ?? emptyTally());
  const total = totalOf(bars), scale = 100 / Math.max(1, ...bars.map((bar) => bar.all));

  const [selection, select] = useState();
  const dragging = useRef(false);
  useEffect(() => select(), [from, to]);
  const clamp = (i) => Math.max(0, Math.min(length - 1, i));
  const [anchor, cursor] = (selection ?? [length, length]).map(clamp), low = Math.min(anchor, cursor);
  const high = Math.max(anchor, cursor) + 1;
  const textOf = (a, b) =>
    periodText(Math.max(first + a * width, period.from ?? 0), Math.min(first + b * width, period.to ?? Infinity));
  const selected = `${textOf(low, high)} UTC: ${describe(totalOf(bars.slice(low, high)))}`;
  const onKeyDown = (e) => {
    const target = { ArrowLeft: cursor - 1, ArrowRight: cursor + 1, Home: 0, End: length }[e.key];
    if (target !== undefined && !e.altKey) e.preventDefault(), select([e.shiftKey ? anchor : clamp(target), clamp(target)]);
    if (e.key === "Enter") onNarrow(textOf(low, high));
  };
  const barAt = (e) => {
    const box = e.currentTarget.getBoundingClientRect();
    return clamp(Math.floor((e.clientX - box.left) / box.width * length));
  };
  const pointer = {
    onPointerDown: (e) =>
      e.button || (dragging.current = true, e.currentTarget.setPointerCapture(e.pointerId), select([barAt(e), barAt(e)])),
    onPointerMove: (e) => select([dragging.current ? anchor : barAt(e), barAt(e)]),
    onPointerUp: (e) =>
      dragging.current &&
        (dragging.current = false, onNarrow(textOf(Math.min(anchor, barAt(e)), Math.max(anchor, barAt(e)) + 1))),
    onPointerLeave: () => (dragging.current = false, select()),
  };
  const rects = (bar, x) => {
    let y = 100;
    return outcomesIn(bar).map((o) => {
      const height = Math.max(2, bar[o] * scale * 0.94); // a single failure stays visible
      return html`<rect class=${o} x=${x + 0.1} width="0.8" y=${y -= height} height=${height} />`;
    });
  };
  return html`
    <div class="audit-chart">
      <div class="row small">
        ${outcomesIn(total)
          .map((o) => html`<span><i class="swatch ${o}" /><b>${number(total[o])}</b> ${outcomes[o]}</span>`)}
        <span class="muted">Requests per ${duration(step).replace(/^1 /, "")}</span>
        <span class="spacer" />${children}
      </div>
      <div>
        <div class="bars" tabindex="0" role="slider" aria-label="Requests by time" aria-valuemin="0"
          aria-valuemax=${length - 1} aria-valuenow=${cursor}
          aria-valuetext=${selected} onKeyDown=${onKeyDown} onFocus=${() => select((old) => old ?? [cursor, cursor])}
          onBlur=${() => select()} ...${pointer}>
          <svg viewBox="0 0 ${length} 100" preserveAspectRatio="none" aria-hidden="true">
            ${bars.map(rects)}${selection && html`<rect class="selected" x=${low} width=${high - low} y="1" height="98" />`}
          </svg>
        </div>
        <p class="axis">
          <span>${period.from ? `From ${dateTime(from)}` : "From the oldest record"}</span>
          <span class=${selection ? "" : "wide-only"}>
            ${selection ? selected : "Drag to zoom, or use Shift, the arrow keys, and Enter"}
          </span>
          <span>to ${dateTime(to)} UTC</span>
        </p>
      </div>
      <${Progress} answer=${answer} />
    </div>`;
}
