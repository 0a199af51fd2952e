// A user's grants and logins. The subject stays out of the URL: even the audit log has only its hash.
import { Action, ActionDialog, Command, Problem, command } from "../../parts/actions.js";
import { path, post, useAction } from "../../parts/api.js";
import { Button, Field, Section } from "../../parts/controls.js";
import { html, useState } from "../../parts/html.js";
import { Text, count } from "../../parts/text.js";
import { Time, relative } from "../../parts/time.js";
import { useChange } from "../../parts/versions.js";

const firstLogins = 5;

/** What ending a login does, after "The login …" has named it. */
export const loginEnds = "will no longer refresh. The user's access tokens at that client will be revoked too; their other logins get new ones by refreshing.";

/** Asks for the subject unless `subject` gives it. `lacks` is from useRights, for jwt/grants and jwt/revoke. */
export function Grants({ issuer, subject, lacks, onEnded }) {
  const [typed, setTyped] = useState("");
  const sub = subject ?? typed;
  const found = useAction(() => post(path`jwt/grants/${issuer}`, { sub }).then((data) => ({ ...data, sub })));
  const change = useChange(() => (found.run(), onEnded?.()));
  const grants = found.data?.grants, ending = change.open, lacksEnd = lacks(`jwt/revoke/${issuer}`, "update");
  return html`
    <${Section} title="User grants and logins">
      <form class="pad stack" onSubmit=${(e) => (change.forget(), found.run(e))}>
        ${!subject && html`
          <${Field} label="Subject" mono required value=${sub}
            onChange=${(text) => (setTyped(text), found.reset(), change.forget())} />`}
        <p><${Action} type="submit" lacks=${lacks(`jwt/grants/${issuer}`, "update")}>Show grants<//></p>
        <${Problem} error=${found.error} />
        ${change.notice}
        <p role="status" hidden=${!grants}>${grants && `${count(grants.length, "grant")}.`}</p>
        ${grants?.map((grant) => html`
          <${Grant} key=${grant.client_id} issuer=${issuer} sub=${found.data.sub} grant=${grant}
            onEnd=${!lacksEnd &&
              ((login) => change.setOpen({ ...login, sub: found.data.sub, client: grant.client_id }))} />`)}
        ${lacksEnd && grants?.length > 0 && html`<p><${Action} lacks=${lacksEnd}>End a login<//></p>`}
      </form>
    <//>
    ${ending && html`
      <${ActionDialog} title="End a login" confirm="End the login" danger
        command=${command`signet jwt revoke ${issuer} --sub ${ending.sub} --family ${ending.family}`}
        ...${change.dialog(path`jwt/revoke/${issuer}`, { sub: ending.sub, family: ending.family }, "The login has ended.")}>
        <p>
          This login of <b><${Text} value=${ending.sub} /></b> at <b><${Text}
            value=${ending.client} /></b> ${loginEnds} This cannot be undone.
        </p>
        <${Login} login=${ending} />
      <//>`}`;
}

function Grant({ issuer, sub, grant, onEnd }) {
  const [all, setAll] = useState(false);
  const logins = (grant.logins ?? []).toReversed(); // an older node lists none
  return html`
    <p><b><${Text} value=${grant.client_id} /></b> has the scope “<${Text}
      value=${grant.scope} />” and ${count(grant.refresh_tokens, "login")}.
      ${" "}Last used <${Time} value=${grant.used} />.</p>
    ${logins.length > 0 && html`
      <ul class="logins stack" aria-label="Logins, the most recently used first">
        ${logins.slice(0, all ? undefined : firstLogins).map((login) => html`
          <li key=${login.family}>
            <${Login} login=${login}>
              ${onEnd && html`
                <${Button} kind="small danger" aria-label="End login ${login.family}" onClick=${() => onEnd(login)}>
                  End…
                <//>`}
            <//>
          </li>`)}
      </ul>`}
    ${logins.length > firstLogins && html`
      <p>
        <button type="button" class="link" aria-expanded=${all} onClick=${() => setAll(!all)}>
          ${all ? "Show fewer" : `Show all ${logins.length} logins`}
        </button>
      </p>`}
    <p>To revoke the whole grant:</p>
    <${Command} text=${command`signet grant revoke ${issuer} --sub ${sub} --client-id ${grant.client_id}`} />`;
}

const Login = ({ login, children }) => html`
  <dl class="facts">
    <dt>Login ID</dt><dd class="row"><code class="spacer"><${Text} value=${login.family} /></code>${children}</dd>
    <dt>Session (sid)</dt>
    <dd>${login.sid ? html`<code><${Text} value=${login.sid} /></code>` : html`<span class="muted">none</span>`}</dd>
    <dt>Began</dt><dd><${Time} value=${login.created} /></dd>
    <dt>Last used</dt><dd><${Time} value=${login.used} /></dd>
    <dt>Ends if unused</dt>
    <dd><${Time} value=${login.expires_at} /> <span class="muted nowrap">${relative(login.expires_at)}</span></dd>
  </dl>`;
