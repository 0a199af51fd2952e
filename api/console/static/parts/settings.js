// The settings of an object, by name: how each type is typed, sent, and said in words. A nested one has a name such as rotation.period.
import { isObject, parse, stringify } from "../jose/json.js";
import { CopyButton } from "./controls.js";
import * as declared from "./declared.js";
import { block } from "./hcl.js";
import { html } from "./html.js";
import { Text, capital } from "./text.js";
import { duration } from "./time.js";

export const isZero = (value) => !value || typeof value === "object" && !Object.keys(value).length;
const linesOf = (text) => text.split("\n").map((line) => line.trim()).filter(Boolean);
const each = (values) => values.map((value) => html`<div><${Text} value=${value} /></div>`);
const pairLines = (map) => Object.entries(map).map(([name, value]) => `${name} = ${value}`);

function short(seconds) {
  const [size, unit] = [[86400, "d"], [3600, "h"], [60, "m"]].find(([size]) => seconds % size === 0) ?? [1, "s"];
  return typeof seconds !== "number" ? seconds : seconds ? seconds / size + unit : "0";
}

/** Reads a duration such as 90, "90" or "1h30m". */
export const secondsOf = (text) => [...String(text).matchAll(/([\d.]+)(ms|[dhm]?)/g)]
  .reduce((sum, [, n, unit]) => sum + n * ({ d: 86400, h: 3600, m: 60, ms: 0.001 }[unit] ?? 1), 0);

function readJSON(text) {
  try {
    return parse(text);
  } catch (error) {
    throw new Error(`this is not JSON: ${error.message}`);
  }
}

// Elsewhere a comma separates and quotes enclose (docs/values.md). Here either would become part of an item.
const isAmbiguous = (item) => /,|^["'[]/.test(item);

function readList(text) {
  if (text.trim()[0] === "[") return readJSON(text);
  if (linesOf(text).some(isAmbiguous)) throw new Error('write one item per line, without commas or quotes; if they belong to an item, write a JSON list such as ["a,b", "c"]');
  return linesOf(text);
}

// A list that would not read back from lines is typed as JSON.
const typeList = (list) => list.length && list.every((item) => linesOf(item)[0] === item && !isAmbiguous(item)) ? list.join("\n") : stringify(list, 2);

function readPairs(text) {
  if (text.trim()[0] === "{") return readJSON(text);
  const pairs = linesOf(text).map((line) => /^([^=]+?)\s*=\s*(.*)$/s.exec(line)?.slice(1));
  if (pairs.includes(undefined)) throw new Error("write each line as name = value");
  if (new Set(pairs.map(([name]) => name)).size < pairs.length) throw new Error("a name occurs twice");
  return Object.fromEntries(pairs);
}

// Pairs that would not read back from lines are typed as JSON.
const typePairs = (map) => Object.entries(map).every(([name, value]) => /^(?![\s{])[^=\r\n]+(?<!\s)$/.test(name) && !/^\s|[\r\n]|\s$/.test(value))
  ? pairLines(map).join("\n") : stringify(map, 2);

/** `type` gives a value's text in a field, `read` the way back, and `say` its words. `zero` resets the setting. */
export const types = {
  text: { zero: "", type: String, read: (text) => text, say: (value) => html`<${Text} value=${value} />` },
  duration: { zero: 0, type: short, read: (text) => text.trim(), say: (seconds) => duration(seconds) },
  number: { zero: 0, type: String, read: (text) => /^\d{1,15}$/.test(text.trim()) ? +text : text, say: String },
  lines: { zero: [], rows: 2, how: "One per line.", type: typeList, read: readList, say: each },
  pairs: { zero: {}, rows: 2, how: "One name = value per line.", type: typePairs, read: readPairs, say: (map) => each(pairLines(map)) },
  json: { rows: 3, type: (value) => stringify(value, 2), read: readJSON, say: (value) => html`<code><${Text} value=${stringify(value, 2)} lines /></code>` },
  check: { zero: false, say: (on) => on ? "Yes" : "No" },
  checks: { zero: [], say: each },
};

// For an allow-list, no list allows all, and an empty one nothing.
types.allowed = { ...types.lines, say: (list) => list.length ? each(list) : "None" };

export const typeOf = (field) => types[field?.type ?? "text"];
const isGroup = (name) => Object.values(declared).flatMap(Object.keys).some((setting) => setting.startsWith(name + "."));

export const flat = (object) => Object.fromEntries(Object.entries(object).flatMap(([name, value]) =>
  isGroup(name) && isObject(value) ? Object.entries(value).map(([inner, is]) => [`${name}.${inner}`, is]) : [[name, value]]));

export function nested(settings) {
  const object = {};
  for (const [name, value] of Object.entries(settings)) {
    const [group, inner] = name.split(".");
    object[group] = inner ? { ...object[group], [inner]: value } : value;
  }
  return object;
}

/** Returns [name, value, field] for all settings: first those with a field, in the order of the fields. */
function entriesOf({ fields }, settings) {
  const others = Object.keys(settings).filter((name) => !fields.some((field) => field.name === name));
  return [...fields.map((field) => [field.name, settings[field.name], field]), ...others.map((name) => [name, settings[name]])];
}

// A zero counts where leaving it out would mean something else.
const counts = (value, field, settings) => value !== undefined && value !== null
  && (!isZero(value) || field?.zeroCounts === true || !!field?.zeroCounts?.(settings));

/** Returns the settings that describe an object, without the zeros that mean nothing. */
export const given = (kind, settings) => Object.fromEntries(entriesOf(kind, settings).filter(([, value, field]) => counts(value, field, settings)));

/** Returns an object as a file for `signet apply`, without its defaults. */
export function fileOf(kind, label, settings) {
  const written = (value, field) => field?.type === "duration" ? short(value) : value;
  return block(kind.block, label, nested(Object.fromEntries(entriesOf(kind, settings)
    .filter(([, value, field]) => counts(value, field, settings) && written(value, field) !== written(field?.default, field))
    .map(([name, value, field]) => [name, written(value, field)]))));
}

/** The label of a setting for which no table has one. */
export const labelOf = (name) => capital(name.replace(/[_.]/g, " "));

/** Shows an object's settings in words. One that is unset is left out, unless its field has words for that in `none`. */
export const InWords = ({ kind, settings }) => html`
  <dl class="facts settings">${entriesOf(kind, settings).map(([name, value, field]) => {
    const word = (one) => field?.options?.find((option) => Array.isArray(option) && option[0] === one)?.[1] ?? one;
    const said = counts(value, field, settings) ? (field ? typeOf(field) : types.json).say(Array.isArray(value) ? value.map(word) : word(value)) : field?.none;
    return said && html`<dt>${field?.label ?? labelOf(name)}</dt><dd>${said}</dd>`;
  })}</dl>`;

/** A titled value, with a button that copies it. `none` stands for an empty one. */
export const Copyable = ({ title, text, none = "None." }) => html`
  <div class="copyable">
    <h3>${title}</h3>
    ${!text ? html`<p>${none}</p>` : html`
      <${CopyButton} kind="small" aria-label="Copy: ${title}" text=${text} /><code><${Text} key=${text} value=${text} lines fold=${500} /></code>`}
  </div>`;
