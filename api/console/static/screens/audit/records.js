// The table of records, each as a sentence.
import { Problem } from "../../parts/actions.js";
import { Button, Tag } from "../../parts/controls.js";
import { html, useMemo } from "../../parts/html.js";
import { Phrase, named, phrase } from "../../parts/phrase.js";
import { Text, capital, count, visible } from "../../parts/text.js";
import { dateTime, timeOfDay } from "../../parts/time.js";
import { progressOf } from "./tallies.js";
import { deedOf, foundNothing, keyOf, operationOf } from "./words.js";

/** Returns the fields of a search result. A chunk gets the caller of its batch. */
export function fieldsOf({ line, request }) {
  const { accessor, display_name, application, policies, remote } = JSON.parse(request ?? "{}");
  return { accessor, display_name, application, policies, remote, ...JSON.parse(line) };
}

/** Is like fieldsOf, but a chunk also gets the role of its batch. Exports leave that out, as the CLI does. */
export function shownFieldsOf(record) {
  const r = fieldsOf(record);
  const role = JSON.parse(record.request ?? "{}").fields?.caller_role;
  return role ? { ...r, fields: { ...r.fields, caller_role: role } } : r;
}

// After an external login the display name says who it was, and many such callers share an application.
const isExternal = (r) => Object.keys(r.fields ?? {}).some((name) => name.startsWith("metadata."));

/** Returns the role of a record's caller, or the role that it tried to log in with. */
export const roleOf = (r) => /^auth\/[^/]+\/login$/.test(r.operation) ? r.fields?.role : r.fields?.caller_role;

/** The role replaces a display name that only says which auth method was used, as in wire.AuditCaller. */
export function callerOf(r) {
  if (r.application) return r.display_name && isExternal(r) ? `${r.display_name} (${r.application})` : r.application;

  const role = roleOf(r);
  const mount = role?.split("/").slice(0, -1).join("-");
  const unnamed = [undefined, "approle", "token", mount].includes(r.display_name);
  return role && unnamed ? `role ${role}` : r.display_name ?? r.accessor;
}

/** An empty list, which releases up to 0.5.0 recorded as refused. See Record.IsRefusedEmptyList in the server. */
export const isEmptyList = (r) =>
  r.code === "not_found" && r.operation && (r.method === "LIST" || r.operation.endsWith("/list")) && !r.fields?.role;

/** Returns { did, outcome, why }, such as "signed with web" and "ok". Only what happened is in the past tense. */
export function sentenceOf(r) {
  if (isEmptyList(r)) return sentenceOf({ ...r, outcome: "ok", code: undefined });
  if (foundNothing(r)) return { did: phrase`asked to ${deedOf(r)}`, outcome: "ok", why: r.code };
  const more = r.fields ?? {};
  if (r.type === "chunk") {
    const codes = (r.hashes ?? []).flatMap((item) => item.code ?? []);
    const why = codes.length ? `${count(codes.length, "item")} rejected: ${[...new Set(codes)].join(", ")}` : "";
    return { did: phrase`${count(r.hashes?.length ?? 0, "item")} of a batch for ${keyOf(r)}`,
      outcome: why ? "refused" : "items", why };
  }
  if (r.type === "summary") {
    return { did: phrase`${count(r.count ?? 0, "request")}, only counted, as ${named(r.operation)}`, outcome: r.outcome };
  }
  const deed = deedOf(r), done = ["ok", "withheld"].includes(r.outcome);
  if (!deed) return { did: phrase`recorded ${named(r.operation)}`, outcome: r.outcome ?? r.type, why: r.code };

  // The request succeeded, but "ok" would read as if the JWT had been accepted.
  const rejected = r.outcome === "ok" && operationOf(r).verifies &&
    (more.reason === "bad_proof" ? "bad_proof: the token and the DPoP proof do not go together" : more.reason);
  const leaked = r.operation === "jwt/status" && more.origin === "never_issued" && "never issued here";
  const did = more.dry_run ? phrase`made a dry run to ${deed}`
    : done && !rejected ? deedOf(r, true) : phrase`asked to ${deed}`;
  return {
    did: r.items ? phrase`${did}, ${count(r.items, "item")}` : did,
    outcome: rejected ? "rejected" : r.outcome ?? r.type,
    why: rejected || leaked ||
      [r.code, ...r.code === "invalid_credentials" ? [more.cause, more.detail] : []].filter(Boolean).join(": "),
  };
}

export const idOf = (record) => `${record.node}:${record.seq}`;
export const recordsOf = (answer) => answer.pages.flatMap((page) => page.records ?? []);

const tones = { refused: "warn", rejected: "warn", withheld: "warn", unknown: "warn", failed: "bad" };
export function Outcome({ value }) {
  const word = { ok: "Success", refused: "Denied" }[value] ?? capital(value ?? "");
  return tones[value] ? html`<${Tag} tone=${tones[value]}>${word}<//>` : html`<span class="muted">${word}</span>`;
}

const Caller = ({ r }) => callerOf(r) ? html`<b><${Text} value=${callerOf(r)} /></b>`
  : html`<span class="muted">${r.type === "node" && !r.remote ? "the node" : "no caller"}</span>`;
const maxRows = 2000;

/** With `fold`, the intent of a write is left out if its outcome is listed, as the counts do. */
export function Records({ tools, answer, open, linkTo, fold, empty, children }) {
  const rows = useMemo(() => {
    const all = recordsOf(answer).map((record) => ({ record, r: shownFieldsOf(record) }));
    const writeOf = ({ r }) => `${r.node} ${r.request_id} ${r.proposal}`;
    const ended = new Set(all.filter(({ r }) => fold && r.type === "outcome").map(writeOf));
    return all.filter((row) => row.r.type !== "intent" || !ended.has(writeOf(row)));
  }, [answer.pages]);
  const follow = (e) =>
    !e.target.closest("a, button") && getSelection().isCollapsed && e.currentTarget.querySelector("a").click();
  return html`
    <section class="section audit-records" aria-label="Records, newest first">
      ${children}
      ${rows.length > 0 && html`
        <table class="cards">
          <thead><tr><th>Time (UTC)</th><th>Node</th><th>Caller</th><th>Action</th><th>Outcome</th></tr></thead>
          <tbody>
            ${rows.map(({ record, r }) => {
              const { did, outcome, why } = sentenceOf(r), id = idOf(record);
              return html`
                <tr key=${id} class=${id === open ? "open" : ""} onClick=${follow}>
                  <td>
                    <a class="nowrap" data-row href=${linkTo(id)} aria-current=${id === open || undefined}>
                      <span>${dateTime(r.time).slice(0, -9)}</span> ${timeOfDay(r.time)}${r.time.slice(19, 23)}
                    </a>
                  </td>
                  <td data-label="node"><${Text} value=${r.node} /></td>
                  <td class="audit-caller" title=${visible(callerOf(r) ?? "")}><${Caller} r=${r} /></td>
                  <td class="full"><${Phrase} value=${did} /><p class="warn"><${Text} value=${why} /></p></td>
                  <td><${Outcome} value=${outcome} /></td>
                </tr>`;
            })}
          </tbody>
        </table>`}
      <div class="pad stack">
        <${Problem} error=${answer.error} />
        ${answer.unread ? html`
          <p class="row">
            <span class="muted">${count(rows.length, "row")} so far. Older records are not read yet.</span>
            ${!answer.busy && html`<span class="muted">${progressOf(answer)}</span>`}
            ${rows.length < maxRows ? html`
              <${Button} kind="small" aria-disabled=${answer.busy} onClick=${answer.more}>Read older records<//>`
              : "Narrow the search, or save it."}
          </p>` : !answer.busy && !answer.error && html`
            <p class="muted">${rows.length ? `${count(rows.length, "row")}.` : empty}</p>`}
        ${answer.busy && html`<p class="muted" aria-busy="true">Searching… ${progressOf(answer)}</p>`}
        ${tools && html`<p>${tools}</p>`}
      </div>
    </section>`;
}
