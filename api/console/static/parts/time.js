// Times are shown in UTC, as the audit log and the commands have them. Each function takes a Date,
// milliseconds, or RFC 3339 text.
import { html, useEffect, useState } from "./html.js";
import { count } from "./text.js";

let offset = 0;

/** Returns the time in milliseconds: the node's once it has answered, and otherwise the browser's. */
export const now = () => Date.now() + offset;

/** Takes the node's time in whole seconds. A difference that rounding and latency explain is ignored. */
export function setNodeTime(seconds) {
  const difference = seconds * 1000 + 500 - Date.now();
  offset = Math.abs(difference) > 3000 ? difference : 0;
}

/** Returns now(), and renders again every `period` milliseconds. */
export function useNow(period = 1000) {
  const [, tick] = useState();
  useEffect(() => {
    const timer = setInterval(() => tick({}), period);
    return () => clearInterval(timer);
  }, [period]);
  return now();
}

/** "2026-01-31 08:00:05" */
export function dateTime(time) {
  const date = new Date(time);
  return isNaN(date) ? "no valid time" : date.toISOString().slice(0, -5).replace("T", " ");
}

const format = (time, parts) => new Date(time).toLocaleDateString("en-US", { timeZone: "UTC", ...parts });

/** "Jan 31, 2026" */
export const dateOf = (time) => format(time, { dateStyle: "medium" });

/** "Jan 31" */
export const dayOf = (time) => format(time, { month: "short", day: "numeric" });

/** "Jan 31, 08:00 UTC" */
export const minuteOf = (time) => `${dayOf(time)}, ${dateTime(time).slice(-8, -3)} UTC`;

/** "08:00:05" */
export const timeOfDay = (time) => dateTime(time).slice(-8);

const units = [[31536000, "year"], [86400, "day"], [3600, "hour"], [60, "minute"], [1, "second"]];

/** Names a number of seconds by its largest units, as in "4 minutes 12 seconds". */
export function duration(seconds, most = 2) {
  let rest = Math.round(Math.abs(seconds));
  const first = units.findIndex(([size]) => rest >= size);
  if (first < 0) return "0 seconds";
  return units.slice(first, first + most).flatMap(([size, name]) => {
    const n = Math.floor(rest / size);
    rest %= size;
    return n ? count(n, name) : [];
  }).join(" ");
}

/** "in 2 hours" or "3 days ago" */
export function relative(time, most = 1) {
  const seconds = (new Date(time) - now()) / 1000;
  if (Math.abs(seconds) < 1) return "just now";
  const [size] = most > 1 ? [1] : units.find(([unit]) => Math.abs(seconds) >= unit);
  const words = duration(Math.round(seconds / size) * size, most);
  return seconds > 0 ? `in ${words}` : `${words} ago`;
}

/** A time to the second. Its tooltip has the browser's time zone. */
export const Time = ({ value }) => html`<time class="nowrap" title=${new Date(value).toString()}>${dateTime(value)} UTC</time>`;
