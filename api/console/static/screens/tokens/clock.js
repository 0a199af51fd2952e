// Whose clock says what "now" is. A wrong one calls an expired token valid.
import { Notice } from "../../parts/controls.js";
import { html } from "../../parts/html.js";
import { duration, now, setNodeTime } from "../../parts/time.js";

/** Sets the console's clock by the time at which the node sent this document, unless it came from a cache. */
export function takeDocumentTime() {
  const [load] = performance.getEntriesByType("navigation");
  const sent = Number(load?.serverTiming?.find(({ name }) => name === "now")?.description);
  if (sent && load.transferSize) setNodeTime(sent + (performance.now() - load.responseStart) / 1000);
}

/** Returns how many seconds the node's clock is ahead of the browser's: 0 if they agree, or if that is unknown. */
export const skew = () => Math.round((now() - Date.now()) / 1000);

/** Warns of a difference that a slow response cannot explain. */
export function Clock() {
  const seconds = skew(), distance = duration(Math.abs(seconds) < 120 ? seconds : Math.round(seconds / 60) * 60);
  return Math.abs(seconds) >= 10 && html`
    <${Notice} tone="warn">
      <b>This browser's clock is ${distance} ${seconds > 0 ? "behind" : "ahead of"} the node's.</b> Times here go by the node's. Set the wrong clock, and reload.
    <//>`;
}
