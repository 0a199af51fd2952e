// Usage, the busiest keys, and recent changes.
import { Loaded, Needs, usePermitted } from "../../parts/actions.js";
import { Section, Tag } from "../../parts/controls.js";
import { lastDay, lastWeek, rankedBy, useCounts } from "../../parts/counts.js";
import { html } from "../../parts/html.js";
import * as kinds from "../../parts/kinds.js";
import { readPage } from "../../parts/pages.js";
import { Phrase } from "../../parts/phrase.js";
import { href } from "../../parts/route.js";
import { Text, listOf, number } from "../../parts/text.js";
import { now, relative } from "../../parts/time.js";
import { Incomplete, Meter, UsageChart } from "../../parts/usage.js";
import { callerOf, fieldsOf, idOf, sentenceOf } from "../audit/records.js";

function Busiest({ groups }) {
  const ranked = rankedBy(groups.filter((group) => group.values[1]), ([mount, key, issuer]) =>
    JSON.stringify(issuer === key ? { issuer } : { mount: mount === "jwt" ? "transit" : mount, key })).slice(0, 5);
  return !ranked.length ? html`<p class="muted">No use of a key was found.</p>` : html`
    <ol class="ranking">${ranked.map(([id, n]) => {
      const to = JSON.parse(id), name = to.issuer ?? kinds.key.label(to.mount, to.key);
      return html`
        <li>
          <span class="clipped">
            <a class="name" title=${name} href=${href(to.issuer ? "issuers" : "keys", to)}><${Text} value=${name} /></a>
            ${to.issuer && html` <${Tag} tone="plain">Issuer<//>`}
          </span>
          <span class="number">${number(n)}</span><${Meter} share=${n / ranked[0][1]} />
        </li>`;
    })}</ol>`;
}

function Change({ record }) {
  const r = fieldsOf(record), to = href("audit", { kind: "change", time: lastWeek.time, record: idOf(record) });
  return html`
    <tr>
      <td>
        <${Phrase} value=${sentenceOf(r).did} /> <span
          class="muted">by <${Text} value=${callerOf(r) ?? "Signet"} fold=${60} /></span>
      </td>
      <td class="number"><a class="muted" href=${to}>${relative(r.time)}</a></td>
    </tr>`;
}

function RecentChanges() {
  const changes = usePermitted(["sys/audit/search", "read", "sudo"], (signal) => readPage("search", {
    kind: "change", outcome: "ok", limit: 5, from: new Date(now() - lastWeek.step * lastWeek.length).toISOString(),
    exclude: ["operation:auth/token/create", "type:node"], // these would crowd out the rest
  }, signal));
  return !changes.lacks && html`
    <${Section} title="Recent changes" about=${lastWeek.words}
      tools=${html`<a href=${href("audit", { kind: "change", time: lastWeek.time })}>All changes</a>`}>
      <${Loaded} from=${changes}>${({ records, incomplete, next }) => html`
        <table class="changes ruled"><tbody>${records.map((record) => html`<${Change} record=${record} />`)}</tbody></table>
        ${incomplete || next && records.length < 5 ? html`
          <p class="foot">This list is incomplete, because not all records were read.</p>`
          : !records.length && html`<p class="foot">No changes.</p>`}`}
      <//>
    <//>`;
}

const YourAccess = ({ session, lacks }) => html`
  <${Section} title="Your access">
    <div class="stack">
      <p>You are logged in with these policies: <b><${Text} value=${listOf(session.policies)} /></b>.</p>
      <div class="row">
        <a class="button" href=${href("keys")}>Open a key</a>
        <a class="button" href=${href("access", { part: "check" })}>Check your access</a>
        <a class="button" href="tokens">Decode a JWT</a>
      </div>
      <p class="small muted">Usage isn't shown. <${Needs} lacks=${lacks} /></p>
    </div>
  <//>`;

export function Activity({ session }) {
  const usage = useCounts(lastDay, { by: "outcome", timed: true });
  const keys = useCounts(lastDay, { outcome: "ok", by: "mount,key,issuer" });
  return html`
    <${Incomplete} of=${[usage, keys]} />
    ${usage.lacks ? html`<${YourAccess} session=${session} lacks=${usage.lacks} />` : html`
      <div class="columns">
        <${Section} title="Usage" about=${lastDay.words}
          tools=${html`<a href=${href("audit", { kind: "use" })}>View in audit log</a>`}>
          <${Loaded} from=${usage}>${(counts) => html`<${UsageChart} counts=${counts} />`}<//>
        <//>
        <${Section} title="Busiest keys" tools=${html`<a href=${href("keys")}>All keys</a>`}>
          <${Loaded} from=${keys}>${({ groups }) => html`<${Busiest} groups=${groups} />`}<//>
        <//>
      </div>`}
    <${RecentChanges} />`;
}
