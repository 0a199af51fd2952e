// "Who needs access?"
import { Command, usePermitted } from "../../parts/actions.js";
import { list } from "../../parts/api.js";
import { Field, Notice } from "../../parts/controls.js";
import { html } from "../../parts/html.js";
import { serverAddress } from "../../parts/route.js";
import { capital } from "../../parts/text.js";
import { callers, platforms } from "./callers.js";

const setUp = "+"; // stands for a new auth method; no path has this character

const mountsOf = (methods, caller) =>
  Object.keys(methods ?? {}).filter((at) => methods[at].type === callers[caller].type).map((at) => at.slice(0, -1));

/** Fills in the defaults around what was typed. `methods` is sys/auth, if the caller may read it. */
export function withDefaults(typed, methods) {
  const { caller = "ci", platform = "github", refType = "branch", allow = "group" } = typed, ci = caller === "ci";
  const usual = ci ? platform : callers[caller].type, mounts = mountsOf(methods, caller);
  const fitting = mounts.find((at) => `${at} ${methods[at + "/"].description}`.toLowerCase().includes(usual));
  return {
    caller, platform, refType, method: !methods ? usual : fitting ?? (ci ? setUp : mounts[0] ?? ""),
    path: platform, url: platforms[platform].url, ca: "", audience: ci ? serverAddress() : "signet",
    project: "", ref: refType === "tag" ? "v*" : "main", namespace: "", account: "", application: "", name: "",
    ttl: caller === "people" ? "8h" : "10m",
    allow, values: "", userClaim: "email", policy: "",
    claim: allow === "group" ? "groups" : "email",
    scopes: allow === "group" ? "email groups" : "email",
    ...Object.fromEntries(Object.entries(typed).filter(([, value]) => value !== undefined)),
  };
}

/** Returns the values as they are used: trimmed, with the auth method's path in `mount`. */
export function tidied(values) {
  const form = Object.fromEntries(Object.entries(values).map(([name, value]) => [name, value.trim()]));
  const newMethod = form.method === setUp, mount = (newMethod ? form.path : form.method).replace(/^\/?(auth\/)?|\/$/g, "");
  return { ...form, newMethod, mount, name: form.name.toLowerCase() };
}

function Method({ form, field, methods }) {
  if (!methods) return html`<${Field} label="Login method" ...${field("method")} hint="The auth method's path." />`;
  const options = mountsOf(methods, form.caller).map((at) => [at, `auth/${at}`]);
  if (form.caller === "ci") options.push([setUp, "Set up a new one"]);
  return options.length ? html`<${Field} label="Login method" options=${options} ...${field("method")} />` : html`
    <div class="across stack">
      <${Notice} tone="warn">There is no ${callers[form.caller].type} auth method yet. Set one up, and reload this page.<//>
      <${Command} text=${`signet auth enable ${callers[form.caller].type}` +
        (form.caller === "people" ? " --listing-visibility unauth" : "")} />
      ${form.caller === "pod" && html`
        <${Command} text=${"signet auth kubernetes config write --kubernetes-host URL " +
          "--kubernetes-ca-file cluster-ca.crt --token-reviewer-jwt-file reviewer.jwt"} />`}
      ${form.caller === "people" && html`
        <${Command} text=${"signet auth oidc config write --oidc-discovery-url URL " +
          "--oidc-client-id ID --oidc-client-secret-file client-secret.txt"} />`}
    </div>`;
}

function Job({ form, field, children }) {
  const { project, findID } = platforms[form.platform];
  return html`
    <${Field} label="Platform" options=${Object.entries(platforms).map(([id, { label }]) => [id, label])}
      ...${field("platform", "method", "path", "url", "ca")} />
    ${children}
    ${form.newMethod && html`
      <${Field} label="Auth method path" ...${field("path")} />
      <${Field} label="OIDC discovery URL" ...${field("url")} />
      <div class="across">
        <${Field} label="CA certificate" rows="1" ...${field("ca")} required=${false}
          placeholder="Only for a server with a private CA" />
      </div>`}
    <${Field} label="${capital(project)} ID" inputmode="numeric" hint=${findID} ...${field("project")} />
    <${Field} label="Audience" hint="The job requests its JWT for this value." ...${field("audience")} />
    <${Field} label="Allowed refs" options=${[["branch", "Branches"], ["tag", "Tags"]]} ...${field("refType")} />
    <${Field} label="${capital(form.refType)} name or pattern" ...${field("ref")} />
    <p class="small muted across">Protect this ${form.refType}, because anyone who can push it gets this access.</p>`;
}

const Pod = ({ field, children }) => html`
  ${children}
  <${Field} label="Audience" ...${field("audience")} />
  <${Field} label="Namespace" ...${field("namespace")} />
  <${Field} label="Service account" ...${field("account")} />`;

function Service({ field, children }) {
  const at = "identity/applications", { data, busy } = usePermitted([at + "/", "list"], (signal) => list(at, {}, signal));
  return html`
    ${children}
    <${Field} label="Application" options=${data || busy ? [["", "None"], ...data?.keys ?? []] : undefined}
      ...${field("application")} required=${false} />
    <p class="small muted across">The next page shows the role ID and lets you create a secret ID.</p>`;
}

function People({ form, field, children }) {
  const groups = form.allow === "group";
  const claimHint = form.claim === "email" ? "The provider must also send email_verified. If it doesn't, use sub."
    : "Choose a claim that people can't change.";
  return html`
    ${children}
    <${Field} label="Allow" options=${[["group", "Members of groups"], ["user", "Individual users"]]}
      ...${field("allow", "claim", "values", "scopes")} />
    <${Field} label=${groups ? "Groups" : "Users"} rows="2" ...${field("values")}
      placeholder=${groups ? "release-managers" : "alice@example.com"}
      hint="One per line, as the provider sends them." />
    <${Field} label="Claim to match" hint=${claimHint} ...${field("claim")} />
    <${Field} label="User claim" hint="It names the person in the audit log." ...${field("userClaim")} />
    <${Field} label="Scopes" hint="They make the provider send these claims." ...${field("scopes")}
      required=${false} />`;
}

/** Offers a policy that exists already, such as one of the standard roles. */
export function ExistingPolicy({ field }) {
  const at = "sys/policies/acl", { data, busy } = usePermitted([at + "/", "list"], (signal) => list(at, {}, signal));
  const names = data?.keys.filter((name) => name !== "root" && name !== "default") ?? [];
  return html`
    <${Field} label="Existing policy" options=${data || busy ? [["", "None"], ...names] : undefined}
      ...${field("policy")} required=${false} hint="Grant it instead of the keys and profiles above, or with them." />`;
}

const fieldsOf = { ci: Job, pod: Pod, service: Service, people: People };

export const CallerFields = (props) => html`
  <div class="choices" role="radiogroup" aria-label="Kind of caller">
    ${Object.entries(callers).map(([id, { label, about }]) => html`
      <label>
        <b>${label}</b>
        <input type="radio" name="caller" aria-label=${label} checked=${props.form.caller === id}
          onChange=${() => props.field("caller", "method", "audience", "policy").onChange(id)} />
        <small>${about}</small>
      </label>`)}
  </div>
  <div class="fields">
    <${fieldsOf[props.form.caller]} ...${props}><${Method} ...${props} /><//>
  </div>`;
