import { Problem } from "../parts/actions.js";
import { path, request, useAction, useLoad } from "../parts/api.js";
import { Button, CopyButton, Field, Notice, Segments } from "../parts/controls.js";
import { Heading } from "../parts/frame.js";
import { html, useState } from "../parts/html.js";
import { logIn } from "../parts/session.js";
import { beginSignOn } from "../parts/signon.js";
import { Text } from "../parts/text.js";

/** Removes what surrounds a pasted credential: a label or an assignment before it, quotes, and invisible characters. */
function credentialIn(text) {
  const clean = text.replace(/\p{Default_Ignorable_Code_Point}/gu, "").trim();
  const generated = new Set(clean.match(/\bsg[tsbw]\.[\w-]{43,}/g));
  if (generated.size > 1) throw new Error("the text contains several credentials: paste only one");
  return [...generated][0] ?? clean
    .replace(/^(export |set |\$env:)?["']?(\w+_TOKEN|(root |x-vault-)?token|(role|secret)[ _]id|(authorization: )?bearer)["']?(\s*[:=]\s*|\s+)/i, "")
    .replace(/^["'“‘`](.*)["'”’`][,;]?$/, "$1");
}

async function withToken(text) {
  const token = credentialIn(text);
  if (/^eyJ.*\./.test(token)) throw new Error("this is a JWT, which the JWT debugger reads; to log in, use a Signet token, which starts with “sgt.”");
  if (/(^|[\s:="'])([0-9a-f]{96}|A[\w+/]{63})(?![\w+/-])/i.test(token)) throw new Error("this is an unseal share, and it was not sent; to log in, use a token, which starts with “sgt.”");
  if (token.startsWith("sgs.")) throw new Error("this is a secret ID: choose “Role ID and secret ID”");
  if (token.startsWith("sgw.")) throw new Error("this is a wrapping token: run “signet unwrap” to get the token inside it");
  if (!/^[ -~]+$/.test(token)) throw new Error("the token is empty or contains invalid characters: copy it again");
  await logIn(token).catch((error) => {
    throw error.code === "invalid_token" ? new Error("the token is incomplete, expired, revoked, bound to another address, or from another cluster") : error;
  });
}

async function withRole({ roleID, secretID, mount }) {
  const segments = mount.trim().replace(/^\/?(auth\/)?|\/$/g, "").split("/");
  const body = { role_id: credentialIn(roleID), secret_id: credentialIn(secretID) };
  const { auth } = await request("POST", path`auth/${segments}/login`, { body, token: "" });
  await logIn(auth.client_token);
}

/** Shows an error of signon.js, or nothing. */
const Refusal = ({ error }) => error && html`
  <${Problem} error=${error} />
  ${error.advice && html`<p>${error.advice}</p>`}
  ${error.uri && html`<div class="row command"><code class="spacer"><${Text} value=${error.uri} fold=${2000} /></code><${CopyButton} kind="small" text=${error.uri} /></div>`}`;

function Provider({ method: { mount, description, needs_role }, onBegin }) {
  const [role, setRole] = useState("");
  const begin = useAction(() => (onBegin(), beginSignOn(mount, role.trim())));
  const field = html`<${Field} label="Role at auth/${mount}" required=${needs_role} mono value=${role} onChange=${setRole} />`;
  return html`
    <form class="box pad stack" onSubmit=${begin.run}>
      ${needs_role && field}
      <p><${Button} type="submit" kind="primary" aria-disabled=${begin.busy}><span>Log in with <${Text} value=${description || mount} fold=${1024} /></span><//></p>
      ${!needs_role && html`<details><summary class="small">Use a different role</summary>${field}</details>`}
      <${Refusal} error=${begin.error} />
    </form>`;
}

const endings = {
  out: html`<${Notice} tone="good">You are logged out, in all tabs. The token that you logged in with is still valid: <code>signet token revoke</code> revokes it.<//>`,
  "signed-off": html`<${Notice} tone="good">You are logged out, in all tabs, and your login's token is revoked. You are still signed in at your provider: on a shared computer, sign out there too.<//>`,
  expired: html`<${Notice} tone="warn">Your session has ended. Log in again to continue where you were.<//>`,
};

/** `ended` is a key of endings, if a session has ended. `signOn` is the action that finished a login at a provider. */
export function Login({ ended, signOn }) {
  const providers = useLoad(async (signal) => (await request("GET", "sys/console/logins", { signal, token: "" })).data.methods, []).data;
  const empty = { token: "", roleID: "", secretID: "", mount: "approle" };
  const [method, setMethod] = useState("token");
  const [form, setForm] = useState(empty);
  const field = (name) => ({ value: form[name], onChange: (value) => setForm((old) => ({ ...old, [name]: value })), mono: true });
  const submit = useAction(() => {
    setForm({ ...form, token: "", secretID: "" });
    return method === "token" ? withToken(form.token) : withRole(form);
  });
  if (!isSecureContext) {
    return html`
      <${Heading} title="Log in" />
      <${Notice} tone="warn">Logging in needs HTTPS, or an address on this machine such as <code>localhost</code>. Give the listener a certificate, or use an SSH tunnel.<//>`;
  }
  return html`
    <${Heading} title="Log in" />
    <div class="column measure">
      ${endings[ended]}
      ${signOn.error && html`<div class="stack"><${Refusal} error=${signOn.error} /></div>`}
      ${providers?.map((m) => html`<${Provider} key=${m.mount} method=${m} onBegin=${signOn.reset} />`)}
      <form key="credentials" class="box pad stack" onSubmit=${submit.run}>
        <p class="lead">${providers?.length ? "Or log in with a Signet credential." : "Log in to see what your policies allow."}</p>
        <${Segments} label="Log in with" options=${{ token: "Token", role: "Role ID and secret ID" }} value=${method} onChange=${(m) => (setMethod(m), submit.reset())} />
        ${method === "token" ? html`
          <${Field} label="Your token" type="password" required ...${field("token")}
            hint="The page does not keep it. You get a session with the same policies, which ends after 30 minutes without input, or after 8 hours." />` : html`
          <${Field} label="Role ID" required ...${field("roleID")} />
          <${Field} label="Secret ID" type="password" ...${field("secretID")} />
          <${Field} label="Auth method path" required ...${field("mount")} hint="The session ends no later than the role's token." />`}
        <${Problem} error=${submit.error} />
        <p><${Button} type="submit" kind="primary" aria-disabled=${submit.busy}>Log in<//></p>
      </form>
      <p class="small muted">No token yet? An operator can create one with <code>signet token create</code>. <a href="tokens">Reading and checking a JWT</a> needs no login.</p>
    </div>`;
}
