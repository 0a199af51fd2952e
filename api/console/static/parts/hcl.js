// Writes a block of a file for `signet apply` (docs/access/apply.md).
import { isObject } from "../jose/json.js";

const named = { "\n": "\\n", "\r": "\\r", "\t": "\\t", '"': '\\"', "\\": "\\\\" };
const codeOf = (c, n = c.codePointAt(0)) => (n > 0xffff ? "\\U" : "\\u") + n.toString(16).padStart(n > 0xffff ? 8 : 4, "0");

// ${ and %{ begin a template, unless the sign is doubled. In a run of signs, doubling would be ambiguous.
const quoted = (text) => `"${text.replace(/["\\\p{C}\p{Zl}\p{Zp}]/gu, (c) => named[c] ?? codeOf(c))
  .replace(/[$%]+(?=\{)/g, (signs) => signs.length === 1 ? signs + signs : [...signs].map((c) => codeOf(c)).join(""))}"`;

// A heredoc has no escapes, and always ends a line; apply ignores that difference in a text of several lines.
const fitsHeredoc = (text) => text.includes("\n") && !/^\s*EOT\s*$|[$%]\{|(?![\n\t])[\p{C}\p{Zl}\p{Zp}]/mu.test(text);

// <<- removes the indentation that all lines share, so the text must have none of its own.
const heredoc = (text) => /^\s/.test(text) || /^[^\S\n]+$/m.test(text) ? `<<EOT\n${text.trimEnd()}\nEOT`
  : `<<-EOT\n${text.trimEnd().replace(/^(?=.)/gm, "    ")}\n  EOT`;

const nameOf = (name) => /^(?!(for|null|true|false)$)[a-z_]\w*$/i.test(name) ? name : quoted(name);

function expression(value, indent) {
  if (typeof value === "string") return !indent.slice(2) && fitsHeredoc(value) ? heredoc(value) : quoted(value);
  if (Array.isArray(value)) return `[${value.map((item) => typeof item === "string" ? quoted(item) : expression(item, indent)).join(", ")}]`;
  if (!isObject(value)) return String(value);
  const members = Object.entries(value).map(([name, item]) => [nameOf(name), item]), inner = indent + "  ";
  const width = Math.min(28, members.reduce((most, [name, item]) => Math.max(most, isObject(item) ? 0 : name.length), 0));
  return members.length ? `{\n${members.map(([name, item]) => `${inner}${name.padEnd(isObject(item) ? 0 : width)} = ${expression(item, inner)}\n`).join("")}${indent}}` : "{}";
}

export const block = (type, label, settings) => `${type} ${quoted(label)} ${expression(settings, "")}\n`;
