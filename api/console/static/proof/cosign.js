// Finds what a cosign bundle covers, by the rules of the CLI's package signedfile.
import { fromBase64, hex, utf8 } from "../jose/bytes.js";
import { Mismatch } from "./openpgp.js";

/**
 * The digests of the files that a bundle is about and, for a DSSE envelope, the bytes that were signed.
 * @typedef {{ subjects: string[], statement?: Blob }} Bundle
 */

const malformed = () => new Mismatch("the signature file isn't exactly one well-formed cosign bundle");

/**
 * Parses a bundle's JSON. JSON.parse hides a repeated field, which could make cosign read another payload.
 * @param {string} text
 */
function parseUnambiguous(text) {
  const value = JSON.parse(text);
  const names = [...text.matchAll(/("[^"\\]*(?:\\.[^"\\]*)*")\s*(:?)/g)]
    .filter((match) => match[2])
    .map((match) => JSON.parse(match[1]).toUpperCase().replaceAll("_", ""));

  for (const field of [/^PAYLOAD$/, /^(PAYLOADTYPE|MESSAGESIGNATURE|BASE64SIGNATURE)$/]) {
    if (names.filter((name) => field.test(name)).length > 1) throw malformed();
  }
  return value;
}

/**
 * @param {{ payloadType: string, payload: string }} envelope
 * @returns {Bundle}
 */
function readEnvelope({ payloadType, payload }) {
  const content = fromBase64(payload);
  const statement = new Blob([`DSSEv1 ${utf8(payloadType).length} ${payloadType} ${content.length} `, content]);
  if (payloadType !== "application/vnd.in-toto+json") return { statement, subjects: [] };

  const subjects = [];
  for (const { digest } of JSON.parse(new TextDecoder().decode(content)).subject ?? []) {
    for (const bits of [256, 384, 512]) {
      const digits = digest?.[`sha${bits}`];
      if (digits) subjects.push(`sha2-${bits}:${digits.toLowerCase()}`);
    }
  }
  return { statement, subjects };
}

/**
 * Reads a bundle or a bare envelope. Returns nothing for another format, and for a bundle without a digest.
 * @param {string} text
 * @returns {Bundle | undefined}
 */
export function parseBundle(text) {
  if (!text.trim().startsWith("{")) return undefined;

  try {
    const bundle = parseUnambiguous(text);
    const legacy = atob(bundle.base64Signature ?? "");
    const envelope = legacy.startsWith('{"') ? parseUnambiguous(legacy) : bundle.dsseEnvelope ?? bundle;
    if (envelope.payloadType) return readEnvelope(envelope);

    const { algorithm, digest } = bundle.messageSignature?.messageDigest ?? {};
    if (!digest) return undefined;
    return { subjects: [`${algorithm.toLowerCase().replace("_", "-")}:${hex(fromBase64(digest))}`] };
  } catch {
    throw malformed();
  }
}
