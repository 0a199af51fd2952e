// Sums up the nodes of sys/storage/raft/configuration.
import { count } from "../../parts/text.js";

export const longLag = 1000; // autopilot's default

export const lagOf = (server, servers) => Math.max(...servers.map((s) => s.last_index)) - server.last_index;

/** Returns how many more voters may fail. Sealed voters count toward the majority, but one unsealed voter must lead. */
export function tolerance(servers) {
  const voters = servers.filter((s) => s.voter);
  const up = voters.filter((s) => s.reachable && s.healthy && lagOf(s, servers) <= longLag);
  return Math.max(0, Math.min(up.length - Math.floor(voters.length / 2) - 1, up.filter((s) => s.serving).length - 1));
}

/** Returns [tone, state, detail]. */
export function clusterState(servers) {
  const ready = servers.filter((s) => s.serving).length, spare = tolerance(servers);
  if (ready < servers.length) return ["bad", "Degraded", `${ready} of ${count(servers.length, "node")} ready`];
  if (!spare) return ["warn", servers.length > 1 ? "At risk" : "Single node", "No failure tolerance"];
  return ["good", "Healthy", `Tolerates ${count(spare, "node failure")}`];
}
