// A draft is the JSON text of a header and of claims. This file makes drafts, compares them and signs them.
import { cryptoMissing, supported } from "../../jose/algorithms.js";
import { base64url } from "../../jose/bytes.js";
import { format, isObject, read, stringify, withMember } from "../../jose/json.js";
import { generateKey, ownKey, sign, signingInput, throwAwayKey, verifierKey } from "../../jose/sign.js";
import { isUnsigned } from "../../jose/token.js";
import { now } from "../../parts/time.js";

export const example = { issuer: "https://login.example.com", audience: "api://orders" };

export const inSeconds = (offset) => Math.floor(now() / 1000) + offset;

export const newDraft = (alg) => ({
  header: stringify({ alg, kid: "throw-away", typ: "JWT" }, 2),
  claims: stringify({ iss: example.issuer, sub: "user:8041", aud: example.audience, scope: "orders:read", iat: inSeconds(-60), exp: inSeconds(3540) }, 2),
});

// A textarea cannot mark invisible characters, so they become JSON escapes, which keep their meaning.
const escaped = (text) => text.replace(/(?![\n ])[\p{C}\p{Z}\p{Default_Ignorable_Code_Point}]/gu,
  (character) => character.split("").map((unit) => "\\u" + unit.charCodeAt(0).toString(16).padStart(4, "0")).join(""));
const editable = (part) => escaped(part.error ? part.text : format(part.text, 2));

export const draftOf = (token) => ({ header: editable(token.header), claims: editable(token.claims) });

/** Compares two JSON objects. Each change has `name` and `was`, and unless it is a removal, the member's `start` and `end`. */
export function changes(before, after) {
  const old = new Map(read(before).members.map((member) => [member.name, member.value])), { members, error } = read(after);
  const kept = new Set(members.map((member) => member.name));
  const changed = members.filter((member) => stringify(member.value) !== stringify(old.get(member.name)));
  const removed = error ? [] : [...old.keys()].filter((name) => !kept.has(name)).map((name) => ({ name }));
  return [...changed, ...removed].map((change) => ({ ...change, was: old.get(change.name) }));
}

/** The ways to break a token on purpose. Each has one fault, so that a verifier's answer is about that fault. */
export const faults = {
  expired: { label: "Expired", what: "it expired an hour ago", claims: () => ({ iat: inSeconds(-4500), nbf: inSeconds(-4500), exp: inSeconds(-3600) }) },
  early: { label: "Not valid yet", what: "it is valid only in an hour", claims: () => ({ nbf: inSeconds(3600), exp: inSeconds(4500) }) },
  audience: { label: "Other audience", what: "it is for another audience", claims: () => ({ aud: "https://other.invalid" }) },
  letter: { label: "One letter changed", what: "one letter of its signature is changed" },
  key: { label: "Unknown key", what: "an unknown key signed it", header: () => ({ kid: "unknown-key" }) },
  none: { label: "alg: none", what: "it has no signature", header: () => ({ alg: "none" }) },
};

/**
 * Resolves to { token, verifier }, where verifier is the result of verifierKey. `own` is { text, encoding },
 * or absent for the throw-away key. `fault` is a name in `faults`.
 */
export async function signDraft(draft, own, fault) {
  const [header, claims] = ["header", "claims"].map((part) => {
    const { value, error } = read(draft[part]);
    if (!isObject(value)) throw new Error(`The ${part} must be a JSON object${error ? `: ${error}` : ""}.`);
    return Object.entries(faults[fault]?.[part]?.() ?? {}).reduce((text, member) => withMember(text, ...member), draft[part]);
  });
  const input = signingInput(header, claims), values = read(draft.header).value, { alg } = values;
  if (fault === "none" || isUnsigned(alg)) return { token: input + "." };
  if (cryptoMissing()) throw new Error(cryptoMissing());
  if (!supported.includes(alg)) throw new Error("This page cannot sign with the header's alg. Choose another algorithm.");
  const key = await (own ? ownKey(values, own.text, own.encoding) : throwAwayKey(alg));
  let token = await sign(input, alg, fault === "key" ? await generateKey(alg) : key).catch(() => {
    throw new Error(`The key is damaged or too small for ${alg}.`);
  });
  if (fault === "letter") token = token.replace(/.(?=.{9}$)/, (letter) => letter === "A" ? "B" : "A");
  return { token, verifier: await verifierKey(key, values) };
}

/** Returns the token that an empty screen explains. Its signature is none. */
export function placeholder() {
  const { header, claims } = newDraft("ES256");
  return `${signingInput(withMember(header, "kid", "example"), withMember(claims, "sub", "user:1027"))}.${base64url(new Uint8Array(64))}`;
}

/** Resolves to a sample like signDraft. A page without cryptography gets one that can at least be decoded. */
export function sample(alg) {
  const draft = newDraft(alg);
  return signDraft(draft).catch(() => ({ token: `${signingInput(draft.header, draft.claims)}.${base64url(new Uint8Array(64))}` }));
}
