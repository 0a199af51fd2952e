// Reads the pages of an audit search or count, and says what they lack.
import { request } from "./api.js";
import { html, useEffect, useState } from "./html.js";
import { Text, number } from "./text.js";
import { dateTime } from "./time.js";

/** Reads one page. It waits its turn, because other tabs and abandoned requests share the token's limit. */
export async function readPage(verb, query, signal) {
  for (let attempt = 1; ; attempt++) {
    try {
      const { data, warnings } = await request("GET", `sys/audit/${verb}`, { query, signal });
      return { ...data, warnings: warnings ?? [] };
    } catch (error) {
      if (error.status !== 429 || attempt > 4) throw error;
      await new Promise((resume) => setTimeout(resume, attempt * 1000));
    }
  }
}

const pagesAtOnce = 10; // each can take three seconds on every node, and is recorded there

/**
 * Reads an answer until it ends, has query.limit records, or took too many pages. Returns { pages, busy, error,
 * unread, more }. It never refreshes by itself: rows would move away under the reader. `round` starts over.
 */
export function usePages(verb, query, round) {
  const key = JSON.stringify([query, round]);
  const [state, setState] = useState({});
  const [wanted, setWanted] = useState(0);
  const current = state.key === key ? state : { pages: [], busy: !!query };
  useEffect(() => {
    if (!query) return setState({});
    const stop = new AbortController();
    let { pages } = current, found = 0;
    const show = (rest) => stop.signal.aborted || setState({ key, pages, ...rest });
    const read = async () => {
      for (let n = 0; n < pagesAtOnce; n++) {
        show({ busy: true });
        const page = await readPage(verb, { ...query, after: pages.at(-1)?.next }, stop.signal);
        pages = [...pages, page];
        found += (page.records ?? page.changes)?.length ?? 0;
        if (!page.next || found >= query.limit) break;
      }
    };
    read().then(() => show(), (error) => show({ error }));
    return () => stop.abort();
  }, [key, wanted]);
  const unread = !!current.pages.at(-1)?.next;
  return { ...current, unread, more: () => unread && !current.busy && setWanted(wanted + 1) };
}

const reasons = new Map(Object.entries({
  sealed: "it is sealed. Unseal it",
  silent: "it is down, unreachable or too slow",
  too_old: "its release does not know this search. Finish the upgrade",
  removed: "it was removed from the cluster. Read its files, or exclude it",
  replaced: "its log began again meanwhile. Search again",
  audit_unavailable: "it cannot record the search. Check its disk",
}));

function gapText(node, { from, to, cause, earliest, latest, exact }) {
  const written = exact || cause === "pruned" || cause === "lost" ? "written" : "probably written";
  const period = earliest ? `from ${dateTime(earliest)} to` : "before";
  const times = latest ? `, ${written} ${period} ${dateTime(latest)} UTC` : "";
  const remedy = cause === "pruned" ? "Choose a later period" : "Look for them in a sink or a backup";
  return `Node ${node}: records ${number(from)} to ${number(to)} are ${cause}${times}. ${remedy}.`;
}

/** Returns one sentence for each thing that the pages lack. */
export const lacksOf = (pages) => [...new Set(pages.flatMap((page) => [
  ...page.nodes.flatMap((n) => [
    !n.answered &&
      `Node ${n.node} did not respond: ${reasons.get(n.why) ?? "its search failed. See this node's server log"}.`,
    ...(n.gaps ?? []).map((gap) => gapText(n.node, gap)),
  ]),
  ...(page.caveats ?? []).map((text) => `${text[0].toUpperCase()}${text.slice(1)}.`),
  page.other && "There are too many groups, so some requests are in none. Choose a shorter period.",
  page.unpaired && "Some writes without an outcome are not counted. Choose a shorter period.",
]))].filter(Boolean);

export const Sentences = ({ list }) => html`
  <ul>${list.slice(0, 10).map((text) => html`<li><${Text} value=${text} /></li>`)}${list.length > 10 && html`
    <li>And ${list.length - 10} more.</li>`}</ul>`;
