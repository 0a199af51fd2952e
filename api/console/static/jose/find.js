// Finds tokens in pasted text, such as a header, a curl command, a JSON response or a URL.
import { algorithms } from "./algorithms.js";
import { fromBase64, fromUTF8 } from "./bytes.js";

export const maxText = 256 << 10;
export const maxTokens = 20;

// The base64url of "{" and a quote or white space, at the start of a word or after an escape.
const opening = /(?<=^|[^\w-]|%[\dA-Fa-f]{2}|\\[nrt]|\\u00\w\w)e(?:y[AIJ]|w[ok0])/g;
// Padding and the other alphabet stay in the token, so that the check of its form can name them.
const letters = /(?:[\w.+/-]|%2[EDed]|%5[Ff]|(?:=|%3[Dd]){1,2}(?![\w-]))+/y;
const lettersInPath = /(?:[\w.-]|%2[EDed]|%5[Ff])+/y;
const gap = /(?:\\?\r?\n[ >]*|\\[rn]|%0[ADad]|[\s\u00ad\u200b-\u200f\u2060]){1,200}/y;
const lineBreak = /\n|\\n|%0A/i;

function matchAt(pattern, text, at) {
  pattern.lastIndex = at;
  return pattern.exec(text)?.[0] ?? "";
}

const headerOf = (token) => fromUTF8(fromBase64(token.slice(0, 22000).split(".", 1)[0]));
const isHeader = (token) => /^\{.*"alg"/s.test(headerOf(token));

// A token is complete if its last part has a length that its algorithm produces.
function isComplete(token) {
  const parts = token.split(".");
  if (parts.length !== 3 && parts.length !== 5) return false;
  const header = headerOf(token), alg = /"alg"\s*:\s*"([^"]*)/.exec(header)?.[1], size = algorithms.get(alg)?.size;
  const encrypted = /"enc"\s*:/.test(header);
  const sizes = encrypted ? [16, 24, 32] : size ? [size] : alg === "none" ? [0] : [256, 384, 512];
  return parts.length === (encrypted ? 5 : 3) && sizes.some((bytes) => Math.ceil(bytes * 4 / 3) === parts.at(-1).replace(/(?<!=)=+$/, "").length);
}

// Joins pieces across gaps until the token is complete. If it never is, only whole lines are joined,
// because other words are probably not part of it.
function readAt(text, start) {
  const pattern = text[start - 1] === "/" ? lettersInPath : letters;
  let token = "", end = start, gaps = [], fallback, wholeLines = true;
  while (gaps.length < 1100) {
    const skipped = token && matchAt(gap, text, end), piece = matchAt(pattern, text, end + skipped.length);
    if (!piece || token && piece.includes(".") && isHeader(piece)) break;
    token += decodeURIComponent(piece);
    end += skipped.length + piece.length;
    if (skipped) {
      gaps = [...gaps, skipped];
      wholeLines &&= lineBreak.test(skipped) && /^([\r\n"'\\]|$)/.test(text.slice(end, end + 1));
    }
    if (isComplete(token)) return { token, start, end, gaps, complete: true };
    if (piece.endsWith(".") && isComplete(token.slice(0, -1))) return { token: token.slice(0, -1), start, end: end - 1, gaps, complete: true };
    if (wholeLines) fallback = { token, start, end, gaps };
    if (token.length > 70000) break;
  }
  return fallback;
}

function describe(text, found) {
  const before = text.slice(0, found.start), around = before + text.slice(found.end);
  const near = before.slice(-200), breaks = found.gaps.filter((skipped) => lineBreak.test(skipped)).length;
  const sources = [
    [/\bcurl(\.exe)?\s/.test(before), "a curl command", "the command"],
    [/^\s*[{[]/.test(before), "JSON", "the other JSON"],
    [/(:\/\/\S*|[?&#][\w-]+=)$/.test(near), "a URL", "the rest of the URL"],
    [/(^|\n)[\w-]+: .*$/.test(near), "an HTTP header", "the header's name"],
  ];
  const [, source, rest] = sources.find(([applies]) => applies) ?? [];
  const other = around.replace(/bearer|["'`“”‘’\s\u200b]/gi, "");
  const counted = (n, what) => n > 0 && `${n} ${what}${n > 1 ? "s" : ""}`;
  const leftOut = [
    rest ?? (other && "the text around it"),
    /bearer(\s+|%20)$/i.test(near) && "“Bearer”",
    !source && /["'`“‘]$/.test(near) && "quotes",
    /[\ufeff\u200b]/.test(around) && "a byte order mark or zero-width space",
    counted(breaks, "line break"),
    counted(found.gaps.length - breaks, "blank or invisible gap"),
    text.slice(found.start, found.end).includes("%") && "percent-encoding",
  ].filter(Boolean);
  return { ...found, source, leftOut, name: /([\w-]{1,40})(?:"\s*:\s*"|=|: (?:Bearer )?)$/.exec(near)?.[1] };
}

/**
 * Returns the tokens in a text, each { token, start, end, complete, opaque, source, name, leftOut }. `name` is
 * that of the member, parameter or header. A damaged token is returned as it is.
 */
export function findTokens(text) {
  if (text.length > maxText) return [];
  let found = [], end = 0, tries = 0;
  for (const { index } of text.matchAll(opening)) {
    if (index < end) continue;
    if (found.length === maxTokens || ++tries > 2 * maxTokens) break;
    // Claims that follow a dot belong to a token whose header is damaged.
    const damaged = text[index - 1] === "." && !isHeader(matchAt(letters, text, index));
    const start = damaged ? index - /(?<![\w-])[\w-]*\.$/.exec(text.slice(end, index))?.[0].length || 0 : index;
    const one = readAt(text, Math.max(start, end));
    end = Math.max(end, one?.end ?? 0);
    if (one && (one.token.includes(".") || /^\{\s*"/.test(headerOf(one.token)))) found.push(one);
  }
  if (found.some((one) => one.complete)) found = found.filter((one) => one.token.includes("."));
  else if (/^e[yw][^\s"',;&]+$|^[\w-]+\.[\w-]*\.[\w-]{20,}$/.test(text.trim())) { // a single word is one token, whatever is wrong in it
    const start = text.search(/\S/);
    if (!text.includes("%")) found = [{ token: text.trim(), start, end: start + text.trim().length, gaps: [] }];
  }
  found = [...found.filter((one) => !opaqueKind(one.token)), ...findOpaque(text)].sort((a, b) => a.start - b.start);
  return found.slice(0, maxTokens).map((one) => describe(text, one));
}

// An opaque access token's length is a multiple of 256. It is joined across gaps, as far as that gives such a length.
function findOpaque(text) {
  return [...text.matchAll(/(?<=^|[^\w.-]|%[\dA-Fa-f]{2}|\\[nrt])sgo\.[\w-]+/g)].slice(0, maxTokens).map(({ 0: word, index: start }) => {
    let best = { token: word, start, end: start + word.length, gaps: [], complete: true, opaque: true }, { token, end, gaps } = best;
    while (word.length % 256 && gaps.length < 1100) {
      const skipped = matchAt(gap, text, end), piece = skipped && matchAt(/[\w-]+(?![\w-]|\.\S)/y, text, end + skipped.length);
      if (!piece) break;
      token += piece;
      end += skipped.length + piece.length;
      gaps = [...gaps, skipped];
      if (token.length % 256 === 0) best = { ...best, token, end, gaps };
    }
    return best;
  });
}

const opaque = {
  sgt: "service token", sgb: "batch token", sgw: "wrapping token", sgs: "secret ID", sgr: "refresh token", sgc: "authorization code", sgj1: "join token",
  sgo: "access token",
};

/** Names the Signet credential in a text, if it has one. These are not JWTs. */
export const opaqueKind = (text) => opaque[/(?<![\w.-])(sg[tbwsrco]|sgj1)\.[\w-]/.exec(text)?.[1]];
