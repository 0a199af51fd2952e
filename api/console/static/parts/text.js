// Text that somebody else wrote: claims, names, metadata, paths and error messages.
import { html, useState } from "./html.js";

// Characters that are invisible, look like a plain space, or reorder their neighbours.
const hidden = /([\p{C}\p{Zl}\p{Zp}\p{Default_Ignorable_Code_Point}\u2800]|(?! )\p{Zs})/gu;
const isPlain = (text) => !/[^ -~…“”]/.test(text); // spares most pages the milliseconds that compiling `hidden` takes
const named = { "\n": "\\n", "\r": "\\r", "\t": "\\t" };
const escapeOf = (c) => named[c] ?? `\\u{${c.codePointAt(0).toString(16)}}`;

/** Escapes hidden characters, for places that take no markup, such as labels and copied summaries. */
export const visible = (text) => isPlain(text) ? String(text) : String(text).replace(hidden, escapeOf);

const longWord = /[^\s-]{21}/;

/** Splits a long name, email address, or path at the places where a line may break. */
const piecesOf = (text) => /^\S{17,200}$/.test(text) ? text.split(/(?=[@.][a-z])|(?<=\w[/_])/i) : [text];

/**
 * Shows a value as isolated text, with hidden characters as marked escapes. Text longer than `fold`
 * characters is folded. With `lines`, line feeds and tabs stay as they are.
 */
export function Text({ value, fold = 300, lines }) {
  const [unfolded, setUnfolded] = useState(false);
  const text = String(value ?? "");
  const long = text.length > fold;
  const shown = long && !unfolded ? text.slice(0, fold).replace(/[\ud800-\udbff]$/, "") : text;
  const escaped = (piece) => isPlain(piece) ? piece : piece.split(hidden).map((part, i) =>
    i % 2 && !(lines && "\n\t".includes(part)) ? html`<mark>${escapeOf(part)}</mark>` : part);

  const pieces = lines ? [shown] : piecesOf(shown);
  const parts = pieces.flatMap((piece, i) => i ? [html`<span class="may-break" />`, escaped(piece)] : [escaped(piece)]);
  const keepWords = !lines && !pieces.some((piece) => longWord.test(piece));
  return html`<bdi class=${keepWords ? "text whole-words" : "text"}>${parts}</bdi>${long && html`${unfolded ? " " : "… "}
    <button type="button" class="link small" onClick=${() => setUnfolded(!unfolded)}>
      ${unfolded ? "Show less" : `Show all ${count(text.length, "character")}`}
    </button>`}`;
}

// The first toLocaleString of a page loads locale data, which takes longer than checking a token.
export const number = (n) => Number.isSafeInteger(n) ? String(n).replace(/\B(?=(\d{3})+$)/g, ",") : n.toLocaleString("en-US");

/** count(2, "key") is "2 keys". */
export const count = (n, one, many = one + "s") => `${number(n)} ${n === 1 ? one : many}`;

export const capital = (text) => text.replace(/^./, (c) => c.toUpperCase());

/** Joins words as in "a, b, and c". */
export const listOf = (words) =>
  words.length < 3 ? words.join(" and ") : `${words.slice(0, -1).join(", ")}, and ${words.at(-1)}`;

/** Reports whether a name or path has no character that is special in a shell, in a string, or in a policy. */
export const isPlainPath = (text) => /^\w[\w.@-]*(\/\w[\w.@-]*)*$/.test(text);
