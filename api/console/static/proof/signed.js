// Finds the receipts that cover a published file, as signet audit check-receipt does.
import { fromHex, hex } from "../jose/bytes.js";
import { parseBundle } from "./cosign.js";
import { Mismatch, canonicalText, parseCleartext, parseDetached } from "./openpgp.js";
import { decodeFile } from "./saved.js";

/**
 * @typedef {{ record: string }} Receipt
 * @typedef {{ key: string, kid: string, alg: string, time: string, fields: Record<string, string> }} SignatureRecord
 * @typedef {(record: SignatureRecord) => Promise<boolean>} Matcher
 * @typedef {{ what: string, matches: Matcher, subjects?: string[] }} Coverage
 */

const hashes = new Map([["sha2-256", "SHA-256"], ["sha2-384", "SHA-384"], ["sha2-512", "SHA-512"]]);
const maxFile = 1 << 30; // WebCrypto needs the whole file in memory
const maxSignatureFile = 24 << 20;
const useCLI = "Use signet audit check-receipt instead";

/**
 * Returns a receipt's record if it is of a successful signature under an approval. The records of requests and of
 * withheld signatures have some of the same fields.
 * @param {Receipt} receipt
 * @returns {SignatureRecord | undefined}
 */
export function approvedSignature(receipt) {
  const record = JSON.parse(receipt.record);
  const signed = record.operation === "transit/sign" && record.outcome === "ok";
  return signed && record.fields?.["approval.digest"] ? record : undefined;
}

/** @param {string} binary */
const blobOf = (binary) => new Blob([Uint8Array.from(binary, (character) => character.charCodeAt(0))]);

/** @param {File} file */
async function binaryString(file) {
  if (file.size > maxSignatureFile) throw new Error(`${file.name} is too large for a signature or a signed text`);

  const bytes = new Uint8Array(await file.arrayBuffer());
  let binary = "";
  for (let at = 0; at < bytes.length; at += 8192) binary += String.fromCharCode(...bytes.subarray(at, at + 8192));
  return binary;
}

/**
 * @param {string} algorithm
 * @param {Blob} data
 */
async function digestOf(algorithm, data) {
  const hash = hashes.get(algorithm);
  if (!hash) throw new Error(`your browser can't compute ${algorithm}. ${useCLI}`);
  if (data.size > maxFile) throw new Error(`the file is larger than 1 GiB. ${useCLI}`);
  return `${algorithm}:${hex(new Uint8Array(await crypto.subtle.digest(hash, await data.arrayBuffer())))}`;
}

/**
 * Returns a function that reports whether data has a digest. It hashes the data once for each algorithm.
 * @param {Blob} data
 * @returns {(digest: string) => Promise<boolean>}
 */
function digestTest(data) {
  const known = new Map();
  return async (digest) => {
    const [algorithm] = digest.split(":");
    if (!known.has(algorithm)) known.set(algorithm, digestOf(algorithm, data));
    return await known.get(algorithm) === digest;
  };
}

/**
 * @param {Blob} data
 * @returns {Matcher}
 */
function plainMatcher(data) {
  const hasDigest = digestTest(data);
  return (record) => hasDigest(record.fields["approval.digest"]);
}

/**
 * @param {Blob} data
 * @param {import("./openpgp.js").Packet[]} packets
 * @returns {Promise<Matcher>}
 */
async function openPGPMatcher(data, packets) {
  const ofEd25519 = new Set();
  const ofOtherKeys = new Set();
  for (const { algorithm, eddsa, trailer, prefix } of packets) {
    const digest = await digestOf(algorithm, new Blob([data, blobOf(trailer)]));
    const sum = fromHex(digest.split(":")[1]);
    if (sum[0] * 256 + sum[1] !== prefix) continue;

    // Ed25519 signs OpenPGP's digest as a message, and the server records that message's hash.
    if (eddsa) ofEd25519.add(await digestOf("sha2-256", new Blob([sum])));
    else ofOtherKeys.add(digest);
  }
  return async (record) => (record.alg === "ed25519" ? ofEd25519 : ofOtherKeys).has(record.fields["approval.digest"]);
}

/**
 * @param {File} signature
 * @param {File} [file] If it is given, it must be the text inside the signature.
 * @returns {Promise<Coverage | undefined>}
 */
async function cleartextCoverage(signature, file) {
  const cleartext = parseCleartext(await binaryString(signature));
  if (!cleartext) return undefined;

  const what = `the signed text of ${signature.name}`;
  if (file && canonicalText(await binaryString(file)) !== cleartext.text) {
    throw new Mismatch(`the file ${file.name} differs from ${what}`);
  }
  return { what, matches: await openPGPMatcher(blobOf(cleartext.text), cleartext.packets) };
}

/**
 * @param {File} signature
 * @param {File} [file]
 * @returns {Promise<Coverage>}
 */
async function detachedCoverage(signature, file) {
  const text = decodeFile(await signature.arrayBuffer());
  const packets = parseDetached(await binaryString(signature), text);
  const bundle = parseBundle(text);
  if (!packets && !bundle) {
    throw new Error(`this page can't read the format of ${signature.name}. It reads OpenPGP signatures and ` +
      "cosign bundles. For a signature from signet sign, choose only the signed file");
  }

  if (bundle && file) {
    const listed = await Promise.all(bundle.subjects.map(digestTest(file)));
    if (!listed.includes(true)) throw new Mismatch(`the bundle doesn't list the digest of ${file.name}`);
  }
  if (bundle?.statement) {
    const what = `the statement in ${signature.name}` + (file ? ` about ${file.name}` : "");
    return { what, matches: plainMatcher(bundle.statement), subjects: bundle.subjects };
  }

  if (!file) throw new Error("this signature doesn't contain the signed file, so choose that file too");
  return { what: file.name, matches: packets ? await openPGPMatcher(file, packets) : plainMatcher(file) };
}

/**
 * Yields the ways in which the files may have been signed.
 * @param {File} [file]
 * @param {File} [signature]
 * @returns {AsyncGenerator<Coverage>}
 */
async function* coverages(file, signature) {
  if (signature) {
    yield await cleartextCoverage(signature, file) ?? await detachedCoverage(signature, file);
  } else if (file) {
    yield { what: file.name, matches: plainMatcher(file) };
    const cleartext = file.size <= maxSignatureFile && await cleartextCoverage(file);
    if (cleartext) yield cleartext;
  }
}

/**
 * Returns the first receipt that covers the files, and what it covers. Throws a Mismatch if there is none.
 * @param {Receipt[]} receipts
 * @param {File} [file]
 * @param {File} [signature]
 */
export async function findCovering(receipts, file, signature) {
  if (!receipts.some(approvedSignature)) {
    throw new Mismatch("the receipt is authentic, but its record isn't of an approved signature, so it names no file");
  }

  for await (const { what, matches, subjects } of coverages(file, signature)) {
    for (const receipt of receipts) {
      const record = approvedSignature(receipt);
      if (record && await matches(record)) return { receipt, what, subjects };
    }
  }

  const advice = ". If the file has an OpenPGP signature or a cosign bundle, choose that as the signature. This page " +
    "can't read a signature inside a JAR, an rpm package, or an executable, so check the checksum file for those";
  throw new Mismatch("the receipt is authentic, but it is for a different digest" + (signature ? "" : advice));
}
