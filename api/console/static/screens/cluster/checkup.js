// Checks the cluster, for Overview and Cluster.
import { useEffect } from "../../parts/html.js";
import { listOf } from "../../parts/text.js";
import { refreshBadge } from "../badges.js";
import { useCluster, useSealStatus } from "./load.js";
import { needsOf } from "./needs.js";
import { clusterState } from "./state.js";

/** Returns the result of useCluster, with the `needs` that were found and the names of what is `unchecked`. */
export function useCheckup(node) {
  const health = node.data ?? {}, serves = !node.error && !health.reason;
  const { lacks, logs, sources } = useCluster(node, serves);
  const seal = useSealStatus();

  // An answer whose refresh failed must not count as good news.
  const data = Object.fromEntries(Object.entries(sources).map(([name, s]) => [name, s.error ? undefined : s.data]));
  const servers = data.nodes?.config.servers;
  const state = servers && clusterState(data.nodes.config)[1];
  useEffect(() => void (state && refreshBadge("cluster")), [state]);
  const needs = node.error ? [] : needsOf(health, seal.data, data);
  const busy = serves && Object.values(sources).some((s) => !s.data && !s.error && !s.lacks);
  const unchecked = Object.keys(data).filter((name) => !data[name] || data[name].status === "unknown");
  if (data.alarms?.incomplete) unchecked.push("some alarm records");
  if (seal.error) unchecked.push("seal settings");
  const unmeasured = servers?.filter((s) => s.reachable && s.clock_offset_ms === undefined)
    .map((s) => s.node_id); // such as those of an older release
  if (unmeasured?.length) unchecked.push(`clock and audit disk of ${listOf(unmeasured)}`);
  return { serves, lacks, logs, sources, seal, data, servers, needs, busy, unchecked };
}
