// Verifies a receipt (c2sp.org/tlog-proof), as client/auditproof does.
import { base64, fromUTF8 } from "../jose/bytes.js";
import { logKey, openNote, sha256, strictBase64, witnessKey } from "./note.js";
import { plainText } from "./saved.js";

const receiptForm = /^c2sp\.org\/tlog-proof@v1\nextra (\S+)\nindex (0|[1-9]\d{0,14})\n((?:\S{44}\n){0,64})\n([^]+)$/;
const maxReceipts = 1000;
const statementHeader = "signet audit tree statement v1\n";

/** Returns the root to which an inclusion proof leads (RFC 6962, section 2.1.1), or nothing if its length is wrong. */
async function rootOf(leaf, index, size, proof) {
  if (size === 1 || !proof.length) return size === 1 && !proof.length ? leaf : undefined;
  let split = 1;
  while (split * 2 < size) split *= 2;
  const left = index < split, sibling = proof.at(-1);
  const below = await rootOf(leaf, left ? index : index - split, left ? split : size - split, proof.slice(0, -1));
  return below && sibling.length === 32 && (left ? sha256([1], below, sibling) : sha256([1], sibling, below));
}

async function openCheckpoint(note, trust) {
  const log = trust.logs.find((one) => note.startsWith(one.name + "\n"));
  if (!log) {
    throw new Error("the trust file has no key for this log. The receipt is from another cluster, or from a node " +
      "that was added or replaced later. Ask whoever gave you the trust file for a current one, and don't accept " +
      "one that comes with the receipt");
  }
  const { text, signers, unknown } = await openNote(note, [log, ...trust.witnesses], "the checkpoint");
  if (!signers.some((one) => one.type === logKey)) {
    throw new Error("the checkpoint isn't signed by the key in the trust file");
  }
  if (unknown.some(({ name, id }) => trust.witnesses.some((one) => one.name === name || one.id === id))) {
    throw new Error("a cosignature wasn't made with the key that the trust file has for that witness");
  }
  if (!trust.quorum(signers)) throw new Error("the checkpoint lacks the cosignatures that the trust file requires");
  const [, size, root] = /^.+\n([1-9]\d{0,14})\n(\S{44})\n$/.exec(text) ?? [];
  if (!root) throw new Error("the checkpoint is damaged");
  return { log, size: Number(size), root, cosigned: signers.filter((one) => one.type === witnessKey) };
}

async function openStatement(note, { log, size, root }) {
  const { text, signers } = await openNote(note, [log], "the tree's statement");
  if (!signers.length || !text.startsWith(statementHeader)) throw new Error("the tree's statement isn't signed by its log");
  const tree = JSON.parse(text.slice(statementHeader.length));
  if (tree.origin !== log.name || tree.size !== size || tree.root !== root) {
    throw new Error("the tree's statement belongs to another checkpoint");
  }
  return tree;
}

/** Returns { record, seq, tree, cosigned, hashed }, or throws. All of it is covered by a trusted signature. */
export async function openReceipt(saved, trust) {
  const text = plainText(saved);
  if (text.split("c2sp.org/tlog-proof@").length > 2) throw new Error("there are several receipts. Check one at a time");
  const [, encoded, digits, hashes, note] = receiptForm.exec(text) ?? [];
  if (!note) throw new Error("this isn't a complete receipt. A receipt starts with c2sp.org/tlog-proof@v1");
  const checkpoint = await openCheckpoint(note, trust);

  const extra = strictBase64(encoded), line = extra.slice(0, extra.indexOf(10)), index = Number(digits);
  const proof = hashes.split("\n").filter(Boolean).map(strictBase64);
  const root = index < checkpoint.size && await rootOf(await sha256([0], line), index, checkpoint.size, proof);
  if (!root || base64(root) !== checkpoint.root) throw new Error("the record or its proof was changed");

  const tree = await openStatement(fromUTF8(extra.slice(line.length + 1)), checkpoint);
  const record = fromUTF8(line), seq = tree.first_seq + index;
  if (!record.startsWith(`{"seq":${seq},`)) throw new Error("it proves only the placeholder of a record that was lost");
  const readBack = tree.read_back?.some(({ from, to }) => from <= seq && seq <= to);
  const hashed = seq <= tree.adopted ? "adopted" : readBack ? "read_back" : "when_written";
  return { record, seq, tree, cosigned: checkpoint.cosigned, hashed };
}

/** Like openReceipt, for a file with one or more receipts. Throws unless all of them are valid. */
export async function openReceipts(saved, trust) {
  const parts = plainText(saved).split(/\n(?=c2sp\.org\/tlog-proof@)/);
  if (parts.length > maxReceipts) throw new Error(`there are more than ${maxReceipts} receipts`);
  return Promise.all(parts.map((part) => openReceipt(part, trust)));
}
