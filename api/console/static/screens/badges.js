// What the navigation says about approvals and the cluster. Each badge reads once a minute.
import { usePermitted } from "../parts/actions.js";
import { get } from "../parts/api.js";
import { html, useEffect } from "../parts/html.js";
import { clusterState } from "./cluster/state.js";

const slowly = { period: 60_000 };

/** Makes the badge read again, after a decision. */
export const announceDecision = () => dispatchEvent(new Event("signet-decision"));

export const useOpenApprovals = (options = slowly) =>
  usePermitted(["sys/approvals", "read"], (signal) => get("sys/approvals", {}, signal), [], options);

export function ApprovalsBadge() {
  const { data, error, reload } = useOpenApprovals();
  useEffect(() => {
    addEventListener("signet-decision", reload);
    return () => removeEventListener("signet-decision", reload);
  }, []);
  const pending = !error && data?.requests.filter((one) => one.state === "pending").length;
  return pending > 0 && html`<span class="count">${pending}<span class="unseen"> pending</span></span>`;
}

export function ClusterBadge() {
  const at = "sys/storage/raft/configuration";
  const { data, error } = usePermitted([at, "read"], (signal) => get(at, {}, signal), [], slowly);
  const [tone, words] = data && !error ? clusterState(data.config.servers) : [];
  return words && html`<span class="state ${tone}">${words}</span>`;
}
