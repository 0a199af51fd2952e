// The requests of the Cluster screen.
import { command, useRights } from "../../parts/actions.js";
import { ApiError, get, request, useLoad } from "../../parts/api.js";
import { useRef } from "../../parts/html.js";
import { serverAddress } from "../../parts/route.js";
import { stored } from "../../parts/storage.js";
import { now } from "../../parts/time.js";
import { beforeTrees, logPaths, useLogs } from "../audit/trees.js";

// A search reads the logs of all nodes, so each one after the first covers only the last minutes.
// Without the type it would also find mistaken requests to a path below alarm/.
async function readAlarms(path, signal, { data: old, at }) {
  const from = new Date(old ? at - 60_000 : now() - 86400_000).toISOString();
  const { records, incomplete, next } = await get(path, { type: "node", operation: "alarm/*", from, limit: 200 }, signal);
  return { records: [...records, ...old?.records ?? []].slice(0, 1000), incomplete: incomplete || next || old?.incomplete };
}

// Only the metrics show an alarm that was raised earlier and has not cleared. They are not JSON.
async function readRaised(path, signal) {
  const response = await fetch("../v1/" + path,
    { signal, redirect: "error", headers: { "X-Signet-Session": stored("session")?.session } }).catch(() => {});
  if (!response?.ok) throw new ApiError("no metrics", { status: response?.status });
  return (await response.text()).match(/(?<=^signet_alarm_active\{alarm=")\w+(?="\} [1-9])/gm) ?? [];
}

// The slow ones are read once a minute, because each read is an audit record.
const sources = {
  nodes: { path: "sys/storage/raft/configuration" },
  backups: { path: "sys/storage/raft/snapshots" },
  alarms: { path: "sys/audit/search", sudo: true, slow: true, read: readAlarms },
  "alarm metrics": { path: "sys/metrics", slow: true, read: readRaised },
  "restored keys": { path: "sys/storage/raft/restored", sudo: true, slow: true },
  rekey: { path: "sys/rotate/root/init", sudo: true, slow: true },
  "generate-root": { path: "sys/generate-root-token/attempt", sudo: true, slow: true },
};
const paths = [...Object.values(sources).map((source) => source.path), "sys/seal", ...Object.values(logPaths)];

/** Returns a command for the node that serves this page. */
export const atThisNode = (words) => `${command`SIGNET_ADDR=${serverAddress()}`} signet ${words}`;

export const useSealStatus = () => useLoad((signal) => request("GET", "sys/seal-status", { signal, token: "" }), []);

/**
 * Returns lacks, as useRights does, and for each source the result of useLoad with its own `lacks`. Every
 * login leads to these reads, so they wait for the capabilities: denied ones would count toward an alarm.
 */
export function useCluster(node, serves) {
  const lacks = useRights(serves ? paths : []);
  const logs = useLogs(node, lacks);
  const results = Object.entries(sources).map(([name, { path, sudo, slow, read }]) => {
    const missing = lacks(path, "read", sudo ? "sudo" : "read");
    const last = useRef({ at: 0 });
    const load = async (signal) => {
      const at = now();
      if (!slow || at - last.current.at > 60_000) {
        last.current = { at, data: await (read ? read(path, signal, last.current) : get(path, {}, signal)) };
      }
      return last.current.data;
    };
    return [name, { ...useLoad(lacks.known && !missing && load, []), lacks: missing }];
  });
  if (!beforeTrees(node.data)) results.push(["audit logs", logs]);
  return { lacks, logs, sources: Object.fromEntries(results) };
}
