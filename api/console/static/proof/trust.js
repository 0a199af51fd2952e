// Reads and writes trust files (c2sp.org/tlog-policy), as client/auditproof does.
import { logKey, verifierOf, witnessKey } from "./note.js";
import { plainText } from "./saved.js";

/**
 * Returns { logs, witnesses, quorum }, where quorum(signers) reports whether enough witnesses have signed.
 * Errors quote no line, because the text may be a secret that was pasted by mistake.
 */
export async function parseTrust(text) {
  const logs = [], witnesses = [], rules = new Map();
  let quorumName;
  for (const [i, line] of plainText(text).split("\n").entries()) {
    const [keyword, name, value, ...members] = line.split("#")[0].trim().split(/\s+/);
    const demand = (condition) => {
      if (!condition) throw new Error(`line ${i + 1} of the trust file is not valid`);
      return condition;
    };
    if (keyword === "log") {
      const log = demand(await verifierOf(name, logKey));
      demand(logs.every((other) => other.name !== log.name || other.text === log.text));
      logs.push(log);
    } else if (keyword === "witness") {
      const witness = demand(!rules.has(name) && await verifierOf(value, witnessKey));
      witnesses.push(witness);
      rules.set(name, (signers) => signers.some((signer) => signer.text === witness.text));
    } else if (keyword === "group") {
      const needed = value === "any" ? 1 : value === "all" ? members.length : /^\d+$/.test(value) && Number(value);
      demand(!rules.has(name) && needed >= 1 && needed <= members.length && members.every((one) => rules.has(one)));
      rules.set(name, (_, met) => members.filter((one) => met.has(one)).length >= needed);
    } else if (keyword) {
      quorumName = demand(keyword === "quorum" && !quorumName && name);
    }
  }
  if (!logs.length) throw new Error("the trust file has no log's key");
  if (quorumName !== "none" && !rules.has(quorumName)) throw new Error("the trust file has no valid quorum line");
  const quorum = (signers) => {
    const met = new Set(); // a group names only earlier rules, so one pass is enough
    for (const [name, rule] of rules) if (rule(signers, met)) met.add(name);
    return quorumName === "none" || met.has(quorumName);
  };
  return { logs, witnesses, quorum };
}

const nameOf = (key) => key.split("+", 2).join("+");

// The quorum is a majority of the witnesses that all logs share, so that two histories can't both get one.
function quorumLines(all, keysOfLogs) {
  const common = all.filter((key) => keysOfLogs.every((keys) => keys.includes(key)));
  const group = (needed, keys) => [`group witnesses ${needed} ${keys.map(nameOf).join(" ")}`, "quorum witnesses"];
  if (!all.length) return ["quorum none"];
  if (keysOfLogs.some((keys) => !keys.length)) {
    return ["# Some nodes have no witness, so none is demanded. Cosignatures are still checked.", "quorum none"];
  }
  if (!common.length) return ["# No witness serves all nodes, so any one is enough.", ...group("any", all)];
  return group(Math.floor(common.length / 2) + 1, common);
}

/** Returns what `signet audit trust` prints for the logs of sys/audit-log/trees. */
export function formatTrust(logs) {
  const active = logs.filter((log) => log.state === "active"), silent = active.filter((log) => log.why);
  const keysOfLogs = active.filter((log) => !log.why).map((log) => (log.witnesses ?? []).map((one) => one.key));
  const all = [...new Set(keysOfLogs.flat())];
  return [
    "# The public keys of Signet's audit logs (c2sp.org/tlog-policy).",
    ...logs.map((log) => `log ${log.key}`),
    ...all.length ? [
      "", "# These keys are what the cluster says. A witness guards against the cluster, so ask its",
      "# operator for the key, and compare.",
    ] : [],
    ...all.map((key) => `witness ${nameOf(key)} ${key}`),
    ...silent.map((log) => `# Node "${log.node_id}" did not answer, so its witnesses are not known.`),
    ...quorumLines(all, keysOfLogs), "",
  ].join("\n");
}
