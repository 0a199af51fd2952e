// Counts how keys were used, from the audit log.
import { usePermitted } from "./actions.js";
import { lacksOf, readPage } from "./pages.js";
import { now } from "./time.js";

const hour = 3_600_000, day = 24 * hour, mostPages = 10;

// Periods start on the hour, so that the server can answer from its hourly totals.
export const lastDay = { step: hour, length: 24, words: "Last 24 hours", time: "24h" };
export const lastWeek = { step: day, length: 7, words: "Last 7 days", time: "7d" };
export const lastMonth = { step: day, length: 30, words: "Last 30 days", time: "30d" };

async function countSince(from, period, { timed, ...filters }, signal) {
  const query = { kind: "use", ...filters, from: new Date(from).toISOString(), every: timed && `${period.step / hour}h` };
  const pages = [];
  do pages.push(await readPage("count", { ...query, after: pages.at(-1)?.next }, signal));
  while (pages.at(-1).next && pages.length < mostPages);

  const missing = lacksOf(pages);
  if (pages.at(-1).next) missing.push("Counting took too long, so the newest records are left out.");
  if (pages.at(-1).incomplete && !missing.length) missing.push("Some records couldn't be read.");
  return { groups: pages.flatMap((page) => page.groups ?? []), missing };
}

/**
 * Counts once. The data is { groups, from, period, missing }, where `missing` has
 * a sentence for each reason why the counts may be too low. With `timed`, a query's groups are split by the period's steps.
 */
export function useCounts(period, ...queries) {
  return usePermitted(["sys/audit/count", "read", "sudo"], async (signal) => {
    const from = (Math.floor(now() / period.step) - period.length + 1) * period.step;
    const all = await Promise.all(queries.map((query) => countSince(from, period, query, signal)));
    return { groups: all.flatMap((one) => one.groups), missing: all.flatMap((one) => one.missing), from, period };
  }, [queries]);
}

export const requestsIn = (groups) => groups.reduce((sum, group) => sum + group.requests, 0);

/** Returns [name, requests] for each name that nameOf gives to a group's values, with the most requests first. */
export const rankedBy = (groups, nameOf) => [...Map.groupBy(groups, (group) => nameOf(group.values))]
  .map(([name, own]) => [name, requestsIn(own)]).sort((a, b) => b[1] - a[1]);
