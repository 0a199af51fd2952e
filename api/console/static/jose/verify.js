// Checks a signature, and finds out why a wrong one is wrong. Nothing here signs.
import { algorithms, cryptoMissing, fits, importKey, keyType } from "./algorithms.js";
import { fromBase64, fromUTF8, isBase64url, utf8 } from "./bytes.js";
import { quote, stringify } from "./json.js";
import { hasSmallOrder, looksLikeKey, rawSignature, readKeys, readSecret, weakness } from "./keys.js";
import { isUnsigned } from "./token.js";

const bad = (text) => ({ state: "bad", text });
const unknown = (text) => ({ state: "unknown", text });

/** Returns the result for a token that no key could change, if it is such a token. */
export function withoutKey({ encrypted, segments, header: { values } }) {
  const params = algorithms.get(values.alg);
  if (encrypted) return unknown("A signature, if there is one, is inside the encrypted content.");
  if (isUnsigned(values.alg) || !segments[2]) return bad("The token has no signature, so anyone could have written it.");
  if (!params || segments.length !== 3 || "b64" in values) return unknown("The signature of a token in this form cannot be checked.");
  if (!isBase64url(segments[2])) return bad("The signature is not valid base64url.");
  if (!params.name) return unknown("This page cannot check ML-DSA signatures, but the server can.");
  if (cryptoMissing()) return unknown(cryptoMissing());
}

/**
 * Checks a decoded token with { secret } or { key }, which are pasted text. It resolves to { state, text },
 * where state is "good", "warn" (the signature matches, with a reservation), "bad" or "unknown".
 */
export async function verify(token, { secret, key }) {
  const settled = withoutKey(token);
  if (settled) return settled;
  const { alg } = token.header.values, params = algorithms.get(alg);
  const input = utf8(token.segments.slice(0, 2).join(".")), signature = fromBase64(token.segments[2]);
  if (!secret && !key?.trim()) {
    const fault = lengthFault({ alg, params, signature });
    return fault ? bad(fault) : unknown(`Enter the ${params.kty === "oct" ? "secret" : "issuer's public key"} to check the signature.`);
  }
  const matches = async (jwk, how = params, bytes = signature) => fits(jwk, how) && crypto.subtle.verify(how, await importKey(jwk, how, "verify"), bytes, input);
  // Returns the first key that the signature matches. A key that cannot be imported matches nothing.
  const signer = async (keys, ...variant) => {
    for (const jwk of keys) if (await matches(jwk, ...variant).catch(() => false)) return jwk;
  };
  const check = { header: token.header.values, alg, params, signature, signer };
  try {
    return await (secret ? withSecret(check, secret) : withKeys(check, await readKeys(key)));
  } catch (error) {
    return unknown(error.message);
  }
}

function accept(text, reservation) {
  return reservation ? { state: "warn", text: `${text} ${reservation}` } : { state: "good", text };
}

// A key stays one without its PEM lines, as DER, or encoded once more.
async function isKey({ k }) {
  const text = fromUTF8(fromBase64(k)), parses = (form) => readKeys(form).then(() => true, () => false);
  return looksLikeKey(text) || await parses(text) || parses(k.replaceAll("-", "+"));
}

async function withSecret(check, secret) {
  const { alg, params, signer } = check;
  if (params.kty !== "oct") return unknown(`${alg} needs ${keyType(params)}, not a secret.`);
  const readings = readSecret(secret), found = await signer(readings);
  if (found && (looksLikeKey(secret) || await isKey(found))) return bad("The token uses the text of a key as its HMAC secret. If that key is public, anyone can forge such a token.");
  if (found) return accept(`The signature matches the secret, read as ${found.label}.`, weakness(found, params));
  for (const [variant, hint] of [
    [secret + "\n", "with a line break at its end. The signer probably read it from a file or from echo"],
    [secret + "\r\n", "with a Windows line break at its end. The signer probably read it from a file"],
    [secret.trim(), "without the line break or spaces around it"],
    [secret.trim().replace(/^(["'])(.*)\1$/, "$2"), "without its quotes"],
  ]) {
    if (await signer(readSecret(variant))) return bad(`The signature matches only this secret ${hint}.`);
  }
  return bad(await diagnose(check, readings)
    ?? `The signature does not match the secret, read as ${readings.map((r) => r.label).join(" or ")}. The secret is wrong, or the token was changed.`);
}

// RFC 7517, section 4.
function restriction({ alg, use, key_ops: ops }, wanted) {
  if (alg !== undefined && alg !== wanted) return `is for alg ${quote(alg)}, not ${wanted}`;
  if (use !== undefined && use !== "sig") return `has use ${quote(use)}, not "sig"`;
  if (ops !== undefined && !(Array.isArray(ops) && (ops.length === 0 || ops.includes("verify")))) return 'has key_ops without "verify"';
}

async function withKeys(check, keys) {
  const { header, alg, params, signer } = check, { kid } = header;
  const name = (jwk) => keys.length > 1 ? `${jwk.label ?? "key"} ${keys.indexOf(jwk) + 1} of ${keys.length}` : `the ${jwk.label ?? "key"}`;
  const named = keys.filter((jwk) => !kid || jwk.kid === undefined || jwk.kid === kid), found = await signer(named);
  if (found) {
    if (hasSmallOrder(found)) return bad("The key is a point of small order, so anyone can forge its signatures.");
    const forbidden = restriction(found.d ? { ...found, key_ops: undefined } : found, alg); // a private key's operations are not its public key's
    if (forbidden) return bad(`The signature matches ${name(found)}, but that key ${forbidden}.`);
    const notes = [
      kid && found.kid === kid && ", which has the token's kid",
      found.d && ". This is a private key; its public key would do",
      found.label && ". The certificate's dates and issuer are not checked",
    ];
    return accept(`The signature matches ${name(found)}${notes.filter(Boolean).join("")}.`,
      weakness(found, params) || setFault(keys) || await signer(await embeddedKeys(header))
        && "The token carries this key in its own header, so this proves nothing unless you got the key from the issuer.");
  }
  const other = await signer(keys.filter((jwk) => !named.includes(jwk)));
  if (other) return bad(`The signature matches ${name(other)}, whose kid is ${quote(other.kid)}. But the token names ${quote(kid)}, so a verifier will not try it.`);
  if (!named.length) return bad(`No key has the token's kid ${quote(kid)}. The JWKS is out of date, or belongs to another issuer.`);
  const fitting = named.filter((jwk) => fits(jwk, params));
  if (!fitting.length) return bad(`${alg} needs ${keyType(params)}, but ${name(named[0])} is ${keyType(named[0])}.`);
  const imports = await Promise.allSettled(fitting.map((jwk) => importKey(jwk, params, "verify")));
  if (!imports.some((result) => result.value)) return unknown(`The key is damaged, or this browser does not support ${alg}.`);
  return bad(await diagnose(check, fitting)
    ?? `The signature does not match ${fitting.length > 1 ? "any of the keys" : name(fitting[0])}. Another key signed the token, or it was changed.`);
}

function setFault(keys) {
  const kids = keys.flatMap((jwk) => jwk.kid ?? []);
  if (new Set(kids).size < kids.length) return "Two keys of the set have the same kid, so Signet would reject the set.";
  if (new Set(keys.map((jwk) => jwk.kty === "oct")).size > 1) return "The set mixes secrets and public keys, so Signet would reject it.";
}

// These keys can only lower a result: a token must not supply its own key (RFC 8725, section 3.10).
async function embeddedKeys({ jwk, x5c }) {
  const texts = [jwk && stringify(jwk), [x5c].flat()[0]].filter((text) => typeof text === "string");
  return (await Promise.all(texts.map((text) => readKeys(text).catch(() => [])))).flat();
}

// Tries the usual mistakes of signers.
async function diagnose({ alg, params, signature, signer }, keys) {
  const raw = params.kty === "EC" && rawSignature(signature, params.size);
  if (raw && await signer(keys, params, raw)) return "The key is right, but the signature is encoded as DER. A JWS needs R‖S (RFC 7518, section 3.4).";
  for (const [other, how] of algorithms) {
    if (other !== alg && await signer(keys.slice(0, 4), how)) return `The key is right, but the token was signed with ${other}, and its header says ${alg}.`;
  }
  return lengthFault({ alg, params, signature });
}

function lengthFault({ alg, params: { size }, signature: { length } }) {
  if (size && length !== size) return `The signature has ${length} bytes, but ${alg} makes ${size}.${length < size ? " The token was probably cut off." : ""}`;
}
