// Puts all checks of a token into words. A title never quotes the token, which could imitate a verdict.
import { maxText, opaqueKind } from "../../jose/find.js";
import { quote } from "../../jose/json.js";
import { looksLikeKey } from "../../jose/keys.js";
import { kindOf, maxLeeway, seconds, untimely } from "../../jose/token.js";
import { listOf } from "../../parts/text.js";
import { dateTime, duration } from "../../parts/time.js";

const check = (state, text, reason) => ({ state, text, reason });

/** Reports whether a time in seconds is after the year 5000, which means that it is probably milliseconds. */
export const looksLikeMilliseconds = (time) => time > 1e11;

function form({ faults, claimFaults, encrypted }) {
  const all = [...new Set([...faults, ...claimFaults])];
  if (all.length) return check("bad", all.slice(0, 4).join(" ") + (all.length > 4 ? ` And ${all.length - 4} more.` : ""), "this token is malformed");
  return encrypted ? check("unknown", "only the header can be read") : check("good");
}

function expectation(what, wanted, value, matches) {
  if (!wanted) return check("unknown", "not checked");
  if (matches) return check("good");
  const near = [value].flat().some((one) => typeof one === "string" && loosely(one) === loosely(wanted));
  const text = `You expect ${quote(wanted)}, but the token ${value === undefined ? "names none" : `has ${quote(value)}`}.`;
  return check("bad", text + (near ? " Case, spaces and a final slash count." : ""), `this token does not have the expected ${what}`);
}

const loosely = (text) => text.trim().toLowerCase().replace(/\/$/, "");

function time({ values, fault }, now) {
  const name = untimely(values, now), at = seconds(values[name]), exp = seconds(values.exp);
  const when = `${dateTime(at * 1000)} UTC`, distance = duration(Math.max(1, Math.abs(at - now))), close = Math.abs(at - now) <= maxLeeway;
  if (name === "exp") {
    const lifetime = exp - seconds(values.iat);
    return check("bad", `It expired at ${when}${lifetime > 0 ? `, ${duration(lifetime)} after it was issued` : ""}. The client needs a new one.`
      + (close ? " A verifier with leeway may accept it for up to a minute longer." : ""), `this token expired ${distance} ago`);
  }
  const inMilliseconds = ["nbf", "iat", "exp"].find((claim) => looksLikeMilliseconds(seconds(values[claim])));
  const unit = `${inMilliseconds} seems to be in milliseconds, but must be in seconds.`;
  if (name) {
    const text = inMilliseconds ? unit : `Its ${name} is ${when}, in ${distance}.${close ? " A clock may be wrong; a verifier with leeway accepts it." : ""}`;
    return check(close ? "warn" : "bad", text, "this token is not valid yet");
  }
  if (inMilliseconds) return check("warn", unit, "this token practically never expires");
  if (exp !== undefined) return check("good");
  if (fault || "exp" in values) return check("unknown", "exp cannot be read");
  return check("warn", "It has no exp. Signet rejects such tokens, but other verifiers may accept them.", "this token never expires");
}

/** Returns the members of a header that bring a key, or say where to fetch one. */
export const ownKeys = (header) => ["jwk", "x5c", "jku", "x5u"].filter((name) => name in header.values);

/** Returns what every verdict on a token says about such members, whoever has judged it. */
export const cautionOf = ({ header }) => ownKeys(header).length > 0
  && `The header offers a key in ${listOf(ownKeys(header))}. It was not used: a forger would offer theirs, so a verifier must get the key from the issuer.`;

/** What a token of each kind is for, where a verdict alone would mislead. */
export const kindNotes = {
  id: "An ID token tells the client in its aud who logged in. It isn't an access token, so every API must reject it.",
  bound: "This token is bound to its client's key (DPoP). A request with it also needs a fresh proof of that key, which a token alone cannot show.",
};

function summary(token, checks, kind) {
  const [, signature] = checks;
  const first = (state) => checks.find((one) => one.state === state);
  const unchecked = checks.filter((one) => one.state === "unknown").map((one) => one.name.toLowerCase().replace("revoked", "revocation"));
  const rest = `Not checked: ${listOf(unchecked)}.`;
  if (first("bad")) return ["bad", `Invalid: ${first("bad").reason}.`, signature.state === "unknown" ? signature.text : ""];
  if (token.encrypted) return ["unknown", "This token is encrypted (a JWE).", "Only its header can be read here. If Signet has its key, the server can decrypt it."];
  if (signature.state === "unknown") return ["unknown", "Decoded, but not verified: anyone could have written this token.", signature.text];
  if (first("warn")) return ["warn", `The signature matches, but ${first("warn").reason}.`, rest];
  if (kind === "id") return ["good", "This is an ID token with a valid signature, and it has not expired.", rest];
  if (kind === "bound") return ["warn", "The signature is valid, but the token works only with a proof of its key.", rest];
  return ["good", "The signature is valid, and the token has not expired.", rest];
}

/** Returns the verdict on a decoded token. `signature` is the result of verify, and `now` a Unix time. */
export function judge(token, signature, { issuer, audience }, now) {
  const { iss, aud } = token.claims?.values ?? {}, unreadable = !token.claims && check("unknown", "not checked");
  const kind = kindOf(token.claims?.values);
  const checks = Object.entries({
    Form: form(token),
    Signature: { ...signature, reason: signature.state === "bad" ? "the signature does not verify" : "the key is doubtful" },
    Issuer: unreadable || expectation("issuer", issuer, iss, iss === issuer),
    Audience: unreadable || expectation("audience", audience, aud, [aud].flat().includes(audience)),
    Time: unreadable || time(token.claims, now),
    ...kind !== "id" && { Revoked: check("unknown", "only the server knows") },
    ...kind === "bound" && { Proof: check("unknown", "only a request has one") },
  }).map(([name, result]) => ({ name, ...result }));
  const [tone, title, text] = summary(token, checks, kind);
  if (signature.state === "unknown") checks[1].text = "not checked";
  if (signature.state === "good") checks[1].text = undefined; // the key's panel has the details
  return { tone, title, text, note: kindNotes[kind], checks, token: token.compact };
}

/** Returns the verdict on an opaque access token. */
export const judgeOpaque = (token) => ({
  tone: "unknown", title: "This is an opaque access token of Signet.", checks: [], token,
  text: "Only the server can open it and check it. Keep it secret: it works like the JWT inside it.",
});

/** Returns the verdict on a text without a token. */
export function noToken(text) {
  const verdict = (title, text) => ({ tone: "unknown", title, text, checks: [], token: "" });
  if (!text.trim()) return verdict("Paste a token to see what it says and whether it is valid.", "It may be inside a header, a curl command, JSON, or a URL.");
  if (text.length > maxText) return verdict("This text is longer than 256 KiB.", "Paste only the part with the token.");
  if (opaqueKind(text)) return verdict(`This is a Signet ${opaqueKind(text)}, not a JWT.`, "It is opaque, so there is nothing to decode. Keep it secret.");
  if (looksLikeKey(text)) return verdict("This is a key, not a token.", "Paste the token here, and the key into the field for keys.");
  if (/"(signatures?|ciphertext)"\s*:/.test(text)) return verdict("This is not the compact form of a token.", "Signet accepts only parts joined by dots, not JSON.");
  return verdict("No token found in this text.", "A JWT has three parts joined by dots, and usually starts with eyJ. Other tokens are opaque and cannot be decoded.");
}
