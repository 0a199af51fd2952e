// Decodes a compact JWS or JWE as far as it can be read, and lists its faults by the rules of client/jose.
import { algorithms } from "./algorithms.js";
import { fromBase64, fromUTF8, isBase64url, utf8 } from "./bytes.js";
import { Digits, isObject, quote, read } from "./json.js";

function encodingFault(segment, name) {
  if (isBase64url(segment)) return;
  const stray = /[^\w-]/u.exec(segment)?.[0];
  if (stray === "=") return `The ${name} has "=" padding, which a token must not have.`;
  if (stray) return `The ${name} has the character ${quote(stray)}, which is not base64url.`;
  return `The ${name} is cut off, or its last character is wrong.`;
}

// `values` has the members that could be read, even if the JSON is broken after them.
function readPart(segment, name, maxDepth) {
  const bytes = fromBase64(segment), text = fromUTF8(bytes), json = read(text);
  const fault = fromUTF8(bytes, true) === undefined || json.loneSurrogate ? "is not valid UTF-8"
    : json.error ? `is not JSON: ${json.error}`
    : !isObject(json.value) ? "is not a JSON object"
    : json.duplicate !== undefined ? `has ${quote(json.duplicate)} twice, and verifiers disagree on which one counts`
    : json.depth > maxDepth && `is nested more than ${maxDepth} deep`;
  const values = Object.fromEntries(json.members.map((member) => [member.name, member.value]));
  return { ...json, text, values, size: bytes.length, fault: fault && `The ${name} ${fault}.` };
}

const isName = (value) => typeof value === "string" && utf8(value).length <= 256 && !/\p{Cc}/u.test(value);

/** Returns what is wrong with one member of a header, if anything. */
export function headerFault(name, value, encrypted) {
  if (["kid", "typ", "cty"].includes(name) && !isName(value)) return `${name} must be a string of at most 256 bytes without control characters.`;
  if (name === "crit") return "crit demands extensions that Signet does not support, so the token must be rejected.";
  if (name === "b64") return "b64 is for unencoded payloads (RFC 7797), which Signet does not support.";
  if (name === "zip") return "zip means compression, which Signet does not support.";
  if (encrypted) return;
  if (name === "enc") return "enc belongs in an encrypted token, which has 5 parts.";
  if (name !== "alg" || algorithms.has(value)) return;
  return isUnsigned(value) ? `alg is ${quote(value)}, which a verifier must reject.` : `alg ${quote(value)} is not an algorithm that Signet supports.`;
}

export const isUnsigned = (alg) => typeof alg === "string" && alg.toLowerCase() === "none";

/** The most seconds that Signet allows for differences between clocks. */
export const maxLeeway = 60;

const isText = (value) => typeof value === "string" && value !== "";
const isScope = (value) => typeof value === "string" && /^[!#-[\]-~]{1,256}$/.test(value);

/** Returns a NumericDate (RFC 7519, section 2) in seconds, or undefined if the value is none. */
export function seconds(value) {
  if (typeof value !== "number" && !(value instanceof Digits)) return;
  const text = String(value);
  if (text.length <= 64 && !/^-|e[+-]?0*[1-9]\d{4}/i.test(text) && (text < 2 ** 53 || value === 2 ** 53)) return Number(text);
}

/** Returns what is wrong with one claim, if anything. */
export function claimFault(name, value) {
  switch (name) {
    case "iss": case "sub": case "jti": case "client_id":
      return !isText(value) && `${name} must be a string that is not empty.`;
    case "exp": case "nbf": case "iat":
      return seconds(value) === undefined && `${name} must be a number of seconds since 1970, from 0 to 2^53.`;
    case "aud":
      return ![value].flat().every(isText) && "aud must be a string or an array of strings, none of them empty.";
    case "scope":
      return !(isText(value) ? value.split(" ") : value === "" ? [] : [value].flat()).every(isScope)
        && "scope must be scopes with one space between them, or an array of scopes.";
  }
}

const claimFaults = ({ fault, longestName, members }) => [
  fault,
  longestName > 256 && "The payload has a name longer than 256 bytes.",
  ...members.map(({ name, value }) => claimFault(name, value)),
].filter(Boolean);

/** Returns "id" for an ID token of Signet, "bound" for one of its DPoP-bound tokens, or nothing. The form of the jti tells; see jose.Kind. */
export const kindOf = (claims) => typeof claims?.jti === "string" ? { id: "id", dpop: "bound" }[/^(id|dpop)~[\w-]{22}$/.exec(claims.jti)?.[1]] : undefined;

/** Returns the claim that makes a token invalid at a Unix time: "exp", "nbf", "iat" or undefined. */
export function untimely(claims, now) {
  const whole = Math.floor(now);
  return seconds(claims.exp) <= whole ? "exp" : ["nbf", "iat"].find((name) => seconds(claims[name]) > whole);
}

/**
 * Returns { compact, segments, encrypted, header, claims, faults, claimFaults }. `faults` are sentences
 * about the token as a JWS or JWE, and `claimFaults` about its payload as a JWT's claims.
 */
export function decode(compact) {
  const segments = compact.split("."), n = segments.length;
  const header = readPart(segments[0], "header", 8);
  const encrypted = n === 5 || n > 3 && "enc" in header.values;
  const claims = encrypted || n < 2 ? undefined : readPart(segments[1], "payload", 32);
  const names = encrypted ? ["header", "encrypted key", "IV", "ciphertext", "tag"] : ["header", "payload", "signature"];
  const faults = [
    compact.length > 64 << 10 && "It is longer than 64 KiB.",
    n !== names.length && `It has ${n} part${n > 1 ? "s" : ""} instead of ${names.length}${n < names.length ? ", so it was probably cut off" : ""}.`,
    ...names.slice(0, n).map((name, i) => encodingFault(segments[i], name)),
    header.size > 16 << 10 && "The header is longer than 16 KiB.",
    header.fault,
    ...header.members.map(({ name, value }) => headerFault(name, value, encrypted)),
    ...(encrypted ? ["alg", "enc"] : ["alg"]).map((name) => !header.fault && !(name in header.values) && `The header has no ${name}.`),
    n === 3 && !segments[2] && !isUnsigned(header.values.alg) && "The signature is empty.",
  ].filter(Boolean);
  return { compact, segments, encrypted, header, claims, faults, claimFaults: claims ? claimFaults(claims) : [] };
}
