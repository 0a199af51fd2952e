// Signed notes (c2sp.org/signed-note) and cosignatures (c2sp.org/tlog-cosignature).
import { base64, fromBase64, hex, utf8 } from "../jose/bytes.js";

export const logKey = 1, witnessKey = 4; // the signature types, both Ed25519

/** Hashes the concatenation of byte sequences. */
export async function sha256(...parts) {
  return new Uint8Array(await crypto.subtle.digest("SHA-256", Uint8Array.from(parts.flatMap((part) => [...part]))));
}

/** Decodes standard base64, and throws on anything else. */
export function strictBase64(text) {
  const decoded = fromBase64(text);
  if (base64(decoded) !== text) throw new Error("it contains damaged base64");
  return decoded;
}

/** Parses NAME+ID+KEY. Returns { name, id, type, raw, text }, or nothing if it isn't a key of that type. */
export async function verifierOf(text, type) {
  const [, name, id, encoded] = /^([^+\s]+)\+([\da-f]{8})\+([A-Za-z\d+/]{44})$/.exec(text) ?? [];
  const key = fromBase64(encoded ?? "");
  if (key[0] !== type || !hex(await sha256(utf8(name + "\n"), key)).startsWith(id)) return;
  return { name, id, type, raw: key.slice(1), text };
}

/**
 * Checks a note's signatures. Returns its `text`, the `signers` among the verifiers, and the `unknown` signers.
 * It throws if the signature of a known key is wrong. `what` names the note in errors.
 */
export async function openNote(note, verifiers, what) {
  const end = note.lastIndexOf("\n\n"), text = note.slice(0, end + 1), lines = note.slice(end + 2, -1).split("\n");
  if (end < 0 || !note.endsWith("\n") || lines.length > 100) throw new Error(`${what} is damaged`);
  const signers = [], unknown = [];
  for (const line of lines) {
    const [, name, encoded] = /^— ([^+\s]+) (\S{8,})$/.exec(line) ?? [];
    if (!name) throw new Error(`${what} has a damaged signature line`);
    const blob = strictBase64(encoded), id = hex(blob.slice(0, 4));
    const verifier = verifiers.find((one) => one.name === name && one.id === id);
    if (!verifier) {
      unknown.push({ name, id });
      continue;
    }
    const cosigned = verifier.type === witnessKey, signature = blob.slice(cosigned ? 12 : 4);
    if (signature.length !== 64) throw new Error(`${what} has a damaged signature`);
    const time = cosigned && new DataView(blob.buffer).getBigUint64(4);
    const message = utf8(cosigned ? `cosignature/v1\ntime ${time}\n${text}` : text);
    const key = await crypto.subtle.importKey("raw", verifier.raw, "Ed25519", false, ["verify"]);
    if (!await crypto.subtle.verify("Ed25519", key, signature, message)) throw new Error(`${what} was changed`);
    if (!signers.some((one) => one.text === verifier.text)) signers.push({ ...verifier, time: Number(time) * 1000 });
  }
  return { text, signers, unknown };
}
