// Reads and writes a search. A question is an object with the fragment's parameters: the API's
// filters, `text` and `exclude` as lists, and `time`, `reads`, `by`, `record` and `around`.
import { command, noCommand } from "../../parts/actions.js";
import { count } from "../../parts/text.js";
import { dateTime } from "../../parts/time.js";

const day = 86_400_000;
const units = { m: [60_000, "minute"], h: [3_600_000, "hour"], d: [day, "day"], w: [7 * day, "week"] };

export const presets = [
  ["1h", "Last hour"], ["24h", "Last 24 hours"], ["today", "Today"], ["yesterday", "Yesterday"], ["7d", "Last 7 days"],
  ["30d", "Last 30 days"], ["all", "All time"],
];
export const periodForms = "Write yesterday, 90m, 7d, 2026-01-31 or 2026-01-31 08:00 to 2026-01-31 09:30.";

/** Returns the beginning and end of a day, or the same moment twice. */
function spanOf(text, now) {
  const today = now - now % day;
  if (text === "today") return [today, today + day];
  if (text === "yesterday") return [today - day, today];
  const [, date, time] = /^(2[01]\d\d-\d\d-\d\d)(?:[ t](\d\d:\d\d(?::\d\d)?)z?)?$/.exec(text) ?? [];
  const start = Date.parse(`${date}T${time ?? "00:00"}Z`);
  if (dateTime(start).startsWith(date)) return [start, time ? start : start + day]; // Date.parse accepts 30 February
}

/** Returns { from, to, words }, or nothing if the text is no period. `to` is exclusive, and an open end is absent. */
export function periodOf(text, now) {
  text = text.trim().toLowerCase();
  if (text === "all") return { words: "in the whole log" };
  const [, digits, unit] = /^(?:last )?([1-9]\d{0,2})? ?(m|min|minutes?|h|hours?|d|days?|w|weeks?)$/.exec(text) ?? [];
  if (unit) {
    const [size, name] = units[unit[0]], n = Number(digits ?? 1);
    return { from: now - now % 1000 - n * size, words: `in the last ${n > 1 ? count(n, name) : name}` };
  }
  const ends = text.split(/ to |\.\./), from = spanOf(ends[0], now)?.[0], to = spanOf(ends.at(-1), now)?.[1];
  if (ends.length <= 2 && from < to) {
    return { from, to, words: ends.length > 1 ? "in this period" : /\d/.test(text) ? `on ${text}` : text };
  }
}

/** The inverse of periodOf. */
export const periodText = (from, to) => `${dateTime(from)} to ${dateTime(to)}`;

const filters = `key mount key_version kid who role application accessor descendants address jti request_id trace_id
  correlation_id kind operation type outcome code hash node`.split(/\s+/);
const lists = ["text", "exclude"];

export const credential = /(sg[tswrcbo]|sgj1|hv[sb])\.[\w-]{16}/;
export const share = /[\da-f]{96}|A[A-Za-z\d+/]{63}/;
export const isSecret = (text) => [credential, share, /eyJ[\w-]{8,}\./].some((form) => form.test(text));
export const secretRefusal = "This looks like a token or an unseal share, and it was not sent. Search for a token by its accessor, which signet token lookup prints.";

/** Reads the fragment, without any secret that a link may hold. */
export function questionOf(params) {
  const valuesOf = (name) => params.getAll(name).filter((value) => value && !isSecret(value));
  return Object.fromEntries([
    ...[...filters, "time", "reads", "by", "record", "around"].map((name) => [name, valuesOf(name)[0]]),
    ...lists.map((name) => [name, [...new Set(valuesOf(name))]]),
  ]);
}

// Whoever names one request or token wants all of it. Otherwise the console's own reads would drown the rest.
const namesRequest = (q) => q.request_id || q.trace_id || q.correlation_id;
export const timeOf = (q) => q.time ?? (q.jti || namesRequest(q) || q.accessor || q.hash ? "all" : "24h");
const showsReads = (q) => q.reads ? q.reads === "show" : !!(namesRequest(q) || q.accessor || q.operation || q.kind);

/** Returns the filters as [name, value] pairs. */
export const chipsOf = (q) =>
  [...filters, ...lists].flatMap((name) => [q[name] ?? []].flat().map((value) => [name, value]));

export function without(q, name, value) {
  const rest = lists.includes(name) ? q[name].filter((v) => v !== value) : q[name] !== value && q[name];
  const next = { ...q, [name]: rest };
  return { ...next, descendants: next.accessor && next.descendants };
}

/** Adds a filter or an exclusion, in place of its opposite. */
export function withFilter(q, name, value, excluded) {
  if (excluded) return { ...without(q, name, value), exclude: [...q.exclude, `${name}:${value}`] };
  return { ...without(q, "exclude", `${name}:${value}`), [name]: name === "text" ? [...q.text, value] : value };
}

/** Returns the API's parameters. */
export function queryFor(q, { from, to }) {
  const iso = (time) => time && new Date(time).toISOString();
  return { ...Object.fromEntries([...filters, ...lists].map((name) => [name, q[name]])), from: iso(from), to: iso(to),
    descendants: q.descendants === "true" || q.descendants, skip_reads: !showsReads(q) };
}

const flags = { address: "remote", from: "since", to: "until" };

// signet audit trims and unquotes a value, and reads stdin for --jti -.
const misread = (query) => query.jti === "-" || Object.values(query).flat().some((value) => /^\s|\s$|^'.+'$/.test(value));

/** Returns the command that asks the same as a query. */
export const commandFor = (verb, query) => misread(query) ? noCommand
  : command`signet audit ${verb} ${Object.entries(query).flatMap(([name, values]) => {
  const flag = "--" + (flags[name] ?? name.replace("_", "-"));
  if (name === "descendants" && values === "false") return [];
  return [values].flat().flatMap((value) => value === true ? [flag] : value ? [flag, value] : []);
})}`;

/** Returns the jti of the JWT in a text, or nothing if there is no JWT. The JWT stays in the page. */
export function jtiIn(text) {
  if (/sgo\.[\w-]{16}/.test(text)) {
    throw new Error("Only the server can read the jti of an opaque token, and it was not sent. Verify it with the server in the JWT debugger, and then choose “What did it do?”");
  }
  const payload = /eyJ[\w-]{8,}\.([\w-]*)/.exec(text.replace(/\s/g, ""))?.[1];
  if (payload === undefined) return;
  try {
    const { jti } = JSON.parse(decodeURIComponent(escape(atob(payload.replaceAll("-", "+").replaceAll("_", "/")))));
    if (jti && typeof jti === "string") return jti;
  } catch {} // encrypted or broken
  throw new Error("This JWT has no readable jti, and it was not sent. Try “Find a value by its hash”.");
}

/** Adds typed words to a question: name:value, -name:value, a day, a JWT, or any other text. */
export function withTyped(q, typed) {
  const jti = jtiIn(typed);
  if (jti) return { ...q, jti };
  if (isSecret(typed)) throw new Error(secretRefusal);
  const unquoted = (text) => text.replace(/^["'“‘](.*)["'”’]$/, "$1");
  for (const [word, not, name, value] of typed.matchAll(/(-?)(\w+): ?("[^"]+"|\S+)|"[^"]+"|\S+/g)) {
    if ([...filters, "text", "time"].includes(name)) q = withFilter(q, name, unquoted(value), not);
    else if (/^(today|yesterday|\d{4}-)/.test(word) && periodOf(word, 0)) q = { ...q, time: word };
    else q = withFilter(q, "text", unquoted(word));
  }
  return q;
}
