// The requests of a search by caller or another field, and their summary.
import { html, useState } from "../../parts/html.js";
import { Phrase, named } from "../../parts/phrase.js";
import { Text, count } from "../../parts/text.js";
import { chipsOf } from "./question.js";
import { Pick } from "./search.js";
import { Progress, describe, outcomesIn } from "./tallies.js";

export const groupings = {
  who: "Caller", accessor: "Token", address: "Address", key: "Key", operation: "Operation", code: "Code",
};

/** Returns the filter that selects a group. A role without a mount is one of auth/approle. */
function filterFor(by, value) {
  const role = by === "who" && /^role (.+)/.exec(value)?.[1];
  if (!role) return { name: by, value };
  return { name: "role", value: role.includes("/") ? role : `approle/${role}` };
}

export function Ranking({ answer, tallies, by, onPick }) {
  const [most, setMost] = useState(6);
  const rows = [...tallies].sort(([, a], [, b]) => b.all - a.all);
  return html`
    <div class="audit-ranking stack">
      <ul>
        ${rows.slice(0, most).map(([value, t]) => html`
          <li>
            <span>${value ? html`<${Text} value=${value} fold=${60} />` : html`
              <span class="muted">no ${groupings[by].toLowerCase()}</span>`}</span>
            <span class="bar">${outcomesIn(t)
              .map((o) => html`<i class="swatch ${o}" style=${{ width: `${t[o] / rows[0][1].all * 100}%` }} />`)}</span>
            <span>${describe(t)}</span>${value && html`<${Pick} ...${filterFor(by, value)} onPick=${onPick} />`}
          </li>`)}
      </ul>
      ${rows.length > most && html`
        <button type="button" class="link" onClick=${() => setMost(most + 100)}>
          Show more of these ${count(rows.length, "value")}
        </button>`}
      ${by === "who" && rows.length > 0 && html`
        <p class="small muted">
          A caller is an application, a role, or a token's display name, which several tokens can share. A check that rejected a JWT counts as successful.
        </p>`}
      <${Progress} answer=${answer} />
    </div>`;
}

/** Answers in one sentence. It claims no total and no absence unless everything was counted. */
export function Answer({ q, by, period, answer, tallies }) {
  if (!answer.pages.length) return null;
  const partial = answer.unread || answer.pages.some((page) => page.incomplete);
  const requests = answer.pages.reduce((sum, page) => sum + page.total.requests, 0);
  const callers = by === "who" ? [...tallies].filter(([name]) => name).map(([, tally]) => tally) : [];
  const users = callers.filter((t) => t.ok).length, others = callers.length - users;
  const atLeast = partial ? "At least " : "", where = partial ? ", in the records that could be read" : "";
  // A use without a caller, such as a public OAuth client's, must not read as "nobody".
  if (q.kind === "use" && q.key && by === "who" && chipsOf(q).length === 2 && (users || !tallies.get("")?.ok)) {
    return html`
      <span>
        ${users ? atLeast + count(users, "caller") : "Nobody"} used <${Phrase}
          value=${named(q.key)} /> ${period.words}${users ? "" : where}.
        ${others > 0 && ` ${count(others, users ? "other" : "caller")} tried without success.`}
      </span>`;
  }
  return html`
    <span>
      ${requests ? `${atLeast}${count(requests, "request")} ${period.words}${callers.length ? `, with ${count(callers.length, "known caller")}` : ""}.`
        : `No request matches ${period.words}${where}.`}
    </span>`;
}
