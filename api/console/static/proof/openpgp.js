// Finds the bytes that an OpenPGP signature covers, by the rules of the CLI's package signedfile. Files are binary
// strings here, with one character for each byte, because signed text doesn't have to be UTF-8.

/**
 * A version 4 signature, which signs the hash of the data followed by the trailer (RFC 9580, section 5.2.4).
 * The prefix is the first 16 bits of that hash.
 * @typedef {{ algorithm: string, eddsa: boolean, trailer: string, prefix: number }} Packet
 */

const beginMessage = "-----BEGIN PGP SIGNED MESSAGE-----";
const beginSignature = "-----BEGIN PGP SIGNATURE-----";
const endSignature = "-----END PGP SIGNATURE-----";
const cleartextStart = new RegExp(`^${beginMessage}\n(?:Hash: SHA[0-9-]{1,5}(?:, ?SHA[0-9-]{1,5})*\n)*\n`);
const armorBody = new RegExp(`^\n\n([A-Za-z0-9+/\n]+={0,2})\n(?:=[A-Za-z0-9+/]{4}\n)?${endSignature}\n*$`);

const hashNames = new Map([[8, "sha2-256"], [9, "sha2-384"], [10, "sha2-512"]]);
const binaryType = 0;
const textType = 1;
const eddsaAlgorithm = 22;
const maxSignatures = 16;

// The first byte of a signature packet (RFC 9580, section 4.2). In the legacy format, it also sets the length's size.
const signatureTag = 0xc2;
const legacyLengthSizes = new Map([[0x88, 1], [0x89, 2], [0x8a, 4]]);

/** Means that a receipt doesn't cover a file, as opposed to a failure to compare them. */
export class Mismatch extends Error {}

const unsignedText = () => new Mismatch("the file has text that its OpenPGP signature doesn't cover");
const damaged = () => new Mismatch("the OpenPGP signature is damaged or incomplete");

/** @param {string} line */
function trimLine(line) {
  let end = line.length;
  while (end > 0 && " \t\r".includes(line[end - 1])) end--;
  return line.slice(0, end);
}

/** @param {string} text */
const trimLines = (text) => text.split("\n").map(trimLine).join("\n");

/** @param {string} text */
export const canonicalText = (text) => trimLines(text.replace(/\n$/, "")).replaceAll("\n", "\r\n");

/** @param {string} bytes */
const bigEndian = (bytes) => [...bytes].reduce((sum, byte) => sum * 256 + byte.charCodeAt(0), 0);

/**
 * Returns the position of the first packet's body. That packet must be a signature.
 * @param {string} binary
 */
function locateBody(binary) {
  const size = legacyLengthSizes.get(binary.charCodeAt(0));
  if (size) return { start: 1 + size, length: bigEndian(binary.slice(1, 1 + size)) };
  if (binary.charCodeAt(0) !== signatureTag) throw damaged();

  const first = binary.charCodeAt(1);
  if (first < 192) return { start: 2, length: first };
  if (first < 224) return { start: 3, length: (first - 192) * 256 + binary.charCodeAt(2) + 192 };
  if (first === 255) return { start: 6, length: bigEndian(binary.slice(2, 6)) };
  throw damaged();
}

/**
 * @param {string} binary
 * @param {number} type
 * @returns {Packet[]}
 */
function parsePackets(binary, type) {
  const packets = [];
  do {
    const { start, length } = locateBody(binary);
    const body = binary.slice(start, start + length);
    const hashed = 6 + bigEndian(body.slice(4, 6));
    const prefixAt = hashed + 2 + bigEndian(body.slice(hashed, hashed + 2));
    if (body.length !== length || prefixAt + 2 >= length) throw damaged();
    if (packets.length === maxSignatures) throw new Mismatch(`the file has more than ${maxSignatures} signatures`);
    if (body.charCodeAt(0) !== 4 || body.charCodeAt(1) !== type) {
      throw new Mismatch("the OpenPGP signature has a version or type that Signet doesn't use for such files");
    }

    packets.push({
      algorithm: hashNames.get(body.charCodeAt(3)) ?? "this signature's hash",
      eddsa: body.charCodeAt(2) === eddsaAlgorithm,
      prefix: bigEndian(body.slice(prefixAt, prefixAt + 2)),
      trailer: body.slice(0, hashed) + String.fromCharCode(4, 255, 0, hashed >> 16, (hashed >> 8) & 255, hashed & 255),
    });
    binary = binary.slice(start + length);
  } while (binary);
  return packets;
}

/** @param {string} block The text after beginSignature. */
function unarmor(block) {
  if (!block.includes(endSignature)) throw damaged();
  const match = armorBody.exec(block);
  if (!match) throw unsignedText();

  try {
    return atob(match[1]);
  } catch {
    throw damaged();
  }
}

/** @param {string} line */
function unescapeLine(line) {
  if (line.startsWith("- -") || line.startsWith("- From")) return line.slice(2);
  if (line.startsWith("-")) throw unsignedText();
  return line;
}

/**
 * Returns the signed text and its signatures, or nothing if the file has another format.
 * @param {string} file
 */
export function parseCleartext(file) {
  if (!file.startsWith(beginMessage) && !file.includes("\n" + beginMessage)) return undefined;

  const trimmed = trimLines(file);
  const start = cleartextStart.exec(trimmed)?.[0].length;
  if (!start) throw unsignedText();
  const end = trimmed.indexOf("\n" + beginSignature, start);
  if (end < 0) throw damaged();

  return {
    text: trimmed.slice(start, end).split("\n").map(unescapeLine).join("\r\n"),
    packets: parsePackets(unarmor(trimmed.slice(end + 1 + beginSignature.length)), textType),
  };
}

/**
 * Returns the signatures of a detached signature file, or nothing if the file has another format.
 * @param {string} file
 * @param {string} text The same file, decoded as text.
 */
export function parseDetached(file, text) {
  const tag = file.charCodeAt(0);
  if (tag === signatureTag || legacyLengthSizes.has(tag)) return parsePackets(file, binaryType);
  if (!text.trim().startsWith(beginSignature)) return undefined;

  const blocks = trimLines(text.trim()).replace(/^[\w-]+:.*\n/gm, "").split(beginSignature).slice(1);
  return parsePackets(blocks.map(unarmor).join(""), binaryType);
}
