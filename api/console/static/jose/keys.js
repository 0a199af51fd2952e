// Reads keys as people paste them. Every key becomes a JWK. Errors are sentences that quote no key material.
import { algorithms } from "./algorithms.js";
import { base64url, fromBase64, fromHex, hex, utf8 } from "./bytes.js";
import { isObject, quote, read } from "./json.js";

const maxKeys = 100;
const refuse = (sentence) => { throw new Error(sentence); };

export const looksLikeKey = (text) => /-----BEGIN |"kty"\s*:/.test(text);

/** Returns the ways to read a secret, as JWKs with a `label`: "text", and any of "base64", "base64url" and "hex". */
export function readSecret(text) {
  const word = text.replace(/\s/g, "");
  const readings = [
    ["text", utf8(text)],
    /^[\w+/-]{2,}={0,2}$/.test(word) && word.replace(/=/g, "").length % 4 !== 1 && [/[-_]/.test(word) ? "base64url" : "base64", fromBase64(word)],
    /^(0x)?([\da-f]{2})+$/i.test(word) && ["hex", fromHex(word.replace(/^0x/i, ""))],
  ];
  return readings.filter(Boolean).map(([label, bytes]) => ({ kty: "oct", k: base64url(bytes), label }));
}

const INTEGER = 2, BITS = 3, OCTETS = 4, SEQUENCE = 0x30;

/** Splits DER into elements, each { tag, body, whole }. It returns none if they are not DER. */
function elements(bytes = []) {
  const found = [];
  for (let at = 0; at < bytes.length;) {
    let start = at + 2, length = bytes[at + 1];
    if (length > 127) {
      const digits = bytes.subarray(start, start += length - 128);
      length = digits.reduce((sum, digit) => sum * 256 + digit, 0);
    }
    if (!(start + length <= bytes.length)) return [];
    found.push({ tag: bytes[at], body: bytes.subarray(start, start + length), whole: bytes.subarray(at, start + length) });
    at = start + length;
  }
  return found;
}

/** Returns the elements in the SEQUENCE that the bytes hold. */
const sequence = (bytes) => bytes[0] === SEQUENCE ? elements(elements(bytes)[0]?.body) : [];

/** Returns an INTEGER without leading zeros. */
const unsigned = ({ body }) => body.subarray(Math.max(0, body.findIndex(Boolean)));

/** Converts an ECDSA signature from DER to R‖S of `size` bytes, if it is DER. */
export function rawSignature(der, size) {
  const numbers = sequence(der).map(unsigned), raw = new Uint8Array(size);
  if (numbers.length !== 2 || numbers.some((number) => number.length > size / 2)) return;
  numbers.forEach((number, i) => raw.set(number, (i + 1) * size / 2 - number.length));
  return raw;
}

// SPKI and PKCS #8 name their algorithm, so at most one import succeeds.
async function importDER(format, bytes) {
  for (const alg of ["RS256", "ES256", "ES384", "ES512", "EdDSA"]) {
    try {
      const key = await crypto.subtle.importKey(format, bytes, algorithms.get(alg), true, [format === "spki" ? "verify" : "sign"]);
      return { ...await crypto.subtle.exportKey("jwk", key), alg: undefined, key_ops: undefined };
    } catch {}
  }
  refuse("The key is damaged, or this browser does not support its type. RSA, P-256, P-384, P-521 and Ed25519 should work.");
}

const rsa = (numbers) => ({
  kty: "RSA",
  ...Object.fromEntries(numbers.map((number, i) => [["n", "e", "d", "p", "q", "dp", "dq", "qi"][i], base64url(unsigned(number))])),
});

// RFC 5915. The length of the point tells the curve.
function sec1(parts) {
  const point = elements(parts.find((part) => part.tag === 0xa1)?.body)[0]?.body.subarray(2) ?? [], half = point.length / 2;
  const crv = { 32: "P-256", 48: "P-384", 66: "P-521" }[half] ?? refuse("Convert this EC key to PKCS #8 with: openssl pkey -in FILE");
  return { kty: "EC", crv, d: base64url(parts[1].body), x: base64url(point.subarray(0, half)), y: base64url(point.subarray(half)) };
}

// The structure decides, because PEM labels are often wrong or missing.
async function readDER(bytes) {
  const parts = sequence(bytes);
  const starts = (...tags) => tags.every((tag, i) => parts[i]?.tag === tag);
  if (starts(SEQUENCE, BITS)) return importDER("spki", bytes);
  if (starts(INTEGER, SEQUENCE, OCTETS)) return importDER("pkcs8", bytes);
  if (starts(INTEGER, INTEGER)) return rsa(parts.length > 2 ? parts.slice(1, 9) : parts); // PKCS #1
  if (starts(INTEGER, OCTETS)) return sec1(parts);
  if (starts(SEQUENCE, SEQUENCE, BITS)) { // RFC 5280, section 4.1
    const spki = elements(parts[0].body).filter((field) => field.tag === SEQUENCE)[4];
    if (spki) return { ...await importDER("spki", spki.whole), label: "certificate" };
  }
  refuse("This is not a complete PEM key, certificate, JWK, or JWKS.");
}

/**
 * Removes the blocks whose BEGIN is commented out with "#", by the same rules as the server.
 * @param {string} text
 * @returns {string}
 */
function withoutCommentedBlocks(text) {
  const lines = text.split(/[\r\n]/);
  let skipping = false;

  const keep = (/** @type {string} */ line) => {
    const isComment = lines.length > 1 && /^[\s>"']*#/.test(line);
    // The odd parts are boundaries.
    const parts = line.split(/(-{0,5}(?:BEGIN|END) [A-Z\d ]{1,40}-{1,5})/);
    return parts.filter((part, i) => {
      const boundary = i % 2 === 1 ? part : "";
      if (boundary.includes("BEGIN ")) skipping = isComment || parts[i - 1].trimEnd().endsWith("#");
      const skipped = skipping;
      if (boundary.includes("END ")) skipping = false;
      return !skipped;
    }).join("");
  };
  return lines.map(keep).join("\n");
}

function readPEM(pasted) {
  const unescaped = pasted.replace(/(?<!\\)\\+[rn]/g, "\n");
  const text = withoutCommentedBlocks(unescaped);
  if (unescaped.includes("BEGIN ") && !text.includes("BEGIN ")) refuse("Every PEM block is commented out.");
  if (/ENCRYPTED( PRIVATE KEY|\s+DEK-Info)/.test(text)) refuse("This private key is encrypted. Decrypt it with: openssl pkey -in FILE");
  if (/BEGIN OPENSSH|^\s*(ssh|ecdsa)-/.test(text)) refuse("This is an SSH key. Convert it to PEM first.");
  const blocks = [...text.matchAll(/BEGIN ([A-Z\d ]{1,40})-+([^-]*)/g)].filter(([, label]) => label !== "EC PARAMETERS").map((block) => block[2]);
  const count = (pattern) => text.match(pattern)?.length ?? 0;
  if (blocks.length && count(/-END [A-Z]/g) > count(/BEGIN [A-Z\d ]{1,40}-/g)) refuse("A PEM block is damaged. Copy it again, with its BEGIN and END lines.");
  if (blocks.length > maxKeys) refuse(`There are more than ${maxKeys} keys.`);
  return Promise.all((blocks.length ? blocks : [text]).map((block) => readDER(fromBase64(block))));
}

function readJWKs(text) {
  const { value, error, duplicate } = read(text);
  if (error || duplicate !== undefined) refuse(`The key is not valid JSON: ${error ?? "a name occurs twice"}.`);
  if (value.jwks_uri) refuse(`This is a discovery document. Paste the JWKS from ${quote(value.jwks_uri)}.`);
  const list = [Array.isArray(value) ? value : value.keys ?? value].flat();
  if (list.length > maxKeys) refuse(`There are more than ${maxKeys} keys.`);
  const keys = list.filter((key) => isObject(key) && ["oct", "RSA", "EC", "OKP", "AKP"].includes(key.kty) && typeof (key.crv ?? "") === "string");
  return keys.length ? keys.map((key) => ({ ...key, label: undefined })) : refuse("This JSON has no JWK of a known kty.");
}

/** Returns the keys in PEM (SPKI, PKCS #1, PKCS #8, SEC 1, certificates), bare base64 of those, a JWK or a key set. */
export async function readKeys(text) {
  if (text.length > 256 << 10) refuse("The key is longer than 256 KiB.");
  const trimmed = text.trim().replace(/^'(.*)'$/s, "$1");
  return /^[{[]/.test(trimmed) && !(trimmed.includes("-----BEGIN") && !trimmed.includes('"kty"')) ? readJWKs(trimmed) : readPEM(trimmed);
}

/**
 * Resolves to { text, fault } if the text holds a private key. Its `text` has the public keys as JWKs,
 * and is empty if they cannot be read, for the reason in `fault`.
 */
export async function publicHalf(text) {
  try {
    const keys = await readKeys(text), secrets = ["d", "p", "q", "dp", "dq", "qi", "oth", "priv", "key_ops", "ext", "label"];
    if (!keys.some((jwk) => jwk.d || jwk.priv)) return;
    const halves = keys.map((jwk) => Object.fromEntries(Object.entries(jwk).filter(([name]) => !secrets.includes(name))));
    return { text: JSON.stringify(halves.length > 1 ? { keys: halves } : halves[0], null, 1) };
  } catch (error) {
    return /PRIVATE KEY|"(d|priv)"\s*:/.test(text) ? { text: "", fault: error.message } : undefined;
  }
}

// The y coordinates of the Ed25519 points of small order, with their non-canonical forms.
const smallOrder = new RegExp("^(0[01](00){31}|e[cde](ff){30}7f|26e8958fc2b227b045c3f489f2ef98f0d5dfac05d3c63339b13802886d53fc05"
  + "|c7176a703d4dd84fba3c0b760d10670f2a2053fa2c39ccc64ec7fd7792ac037a)$");

export const hasSmallOrder = (jwk) => jwk.kty === "OKP" && smallOrder.test(hex(fromBase64(jwk.x).map((byte, i) => i === 31 ? byte & 0x7f : byte)));

// A modulus from the generator of CVE-2017-15361 is a power of 65537 modulo every small prime.
function hasROCAFingerprint(n) {
  const primes = Array.from({ length: 165 }, (_, i) => i + 3).filter((p) => [2, 3, 5, 7, 11].every((q) => p === q || p % q));
  return primes.every((p) => {
    const powers = new Set();
    for (let power = 1; !powers.has(power); power = power * 65537 % p) powers.add(power);
    return powers.has(Number(n % BigInt(p)));
  });
}

/** Returns why Signet would not trust a key that WebCrypto accepts, if there is a reason. */
export function weakness(jwk, params) {
  if (jwk.kty === "oct") {
    const size = fromBase64(jwk.k).length;
    return size < params.size && `The secret has only ${size} byte${size > 1 ? "s" : ""}. This algorithm needs ${params.size}, and short secrets can be guessed.`;
  }
  if (jwk.kty !== "RSA") return;
  const [n, e] = [jwk.n, jwk.e].map((number) => BigInt("0x0" + hex(fromBase64(number)))), bits = n.toString(2).length;
  if (bits < 2048 || bits > 8192) return `The RSA key has ${bits} bits. Signet requires 2048 to 8192.`;
  if (e < 65537 || e >= 2 ** 31) return "The RSA exponent is outside the range from 65537 to 2^31 that Signet requires.";
  return hasROCAFingerprint(n) && "The RSA key can be factored (ROCA, CVE-2017-15361). Replace it.";
}
