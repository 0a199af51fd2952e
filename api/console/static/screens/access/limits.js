// Rate limits.
import { command, usePermitted } from "../../parts/actions.js";
import { get, list, path } from "../../parts/api.js";
import { html } from "../../parts/html.js";
import { count } from "../../parts/text.js";
import { duration } from "../../parts/time.js";
import { Settings } from "./settings.js";
import { Part, code } from "./shared.js";

async function allLimits(signal) {
  const { keys } = await list("sys/quotas/rate-limit", {}, signal);
  return { rows: await Promise.all(keys.map(async (id, i) => {
    const q = i < 20 &&
      await get(path`sys/quotas/rate-limit/${id}`, {}, signal).catch(() => {}); // each read is an audit record
    const interval = typeof q?.interval === "number" ? duration(q.interval) : q?.interval;
    return {
      id, cells: q ? [q.path ? code(q.path) : "all",
        `${count(q.rate, q.count_items ? "item" : "request")} in ${interval}`, q.per] : ["open it to see", "", ""],
    };
  })) };
}

export function Limits({ params }) {
  const from = usePermitted(["sys/quotas/rate-limit/", "list"], allLimits);
  return html`
    <${Part} title="Rate limits" from=${from} params=${params} columns=${["Limit", "Path", "Rate", "Per"]}
      create="signet quota write NAME --rate 10 --per token"
      detail=${(name) => html`
        <${Settings} load=${(signal) => get(path`sys/quotas/rate-limit/${name}`, {}, signal)}
          read=${() => command`signet quota read ${name}`} />`}
      lead=${from.data?.rows.length
        ? "A request must be within every limit that covers its path. Each node counts separately."
        : "No rate limits."} />`;
}
