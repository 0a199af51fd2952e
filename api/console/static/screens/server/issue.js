import { Action, ActionDialog, command } from "../../parts/actions.js";
import { get, path, post, useLoad } from "../../parts/api.js";
import { Field, Section } from "../../parts/controls.js";
import { html, useEffect, useRef, useState } from "../../parts/html.js";
import { go } from "../../parts/route.js";
import { Text } from "../../parts/text.js";
import { duration } from "../../parts/time.js";
import { NameField, flags } from "./names.js";

export function Issue({ issuer, profile, profiles, onProfile, lacks, wanted, onIssued }) {
  const [open, setOpen] = useState(false);
  const [form, setForm] = useState({ sub: "", aud: "", scope: "", ttl: "", claims: "" });
  const possible = issuer && profile && !lacks;
  const offered = useRef(false); // a link opens the dialog once, if there is no profile to choose
  useEffect(() => {
    if (wanted && possible && !offered.current) setOpen(offered.current = true);
  }, [wanted, !possible]);
  const begin = (e) => (e.preventDefault(), possible && setOpen(true));
  const done = ({ token }) => (setOpen(false), onIssued(token), go("tokens", { issuer, profile }, { replace: true }));
  return html`
    <${Section} title="Issue a token">
      <form class="pad stack" onSubmit=${begin}>
        <${NameField} label="Profile" value=${profile} onChange=${onProfile} names=${profiles} />
        <div><${Action} type="submit" aria-disabled=${!possible} lacks=${lacks}>Issue…<//></div>
      </form>
    <//>
    ${open && html`<${IssueDialog} issuer=${issuer} profile=${profile} form=${form} setForm=${setForm} onDone=${done} onClose=${() => setOpen(false)} />`}`;
}

// The claims are sent as typed, so that numbers keep their digits. Parsing only proves that they are one object.
function bodyOf(fields, claims) {
  const members = Object.entries(fields).filter(([, value]) => value.length).map(([name, value]) => `"${name}":${JSON.stringify(value)}`);
  if (!claims) return `{${members}}`;
  try {
    JSON.parse(claims);
  } catch (error) {
    throw new Error(`the claims are not JSON: ${error.message}`);
  }
  return `{${[...members, `"claims":${claims}`]}}`;
}

function IssueDialog({ issuer, profile, form, setForm, ...rest }) {
  // A caller who may not read the profile gets no hints; a refusal still names the rule.
  const rules = useLoad((signal) => get(path`jwt/issuers/${issuer}/profiles/${profile}`, {}, signal), [], { once: true }).data?.profile;
  const rule = (words, values) => values?.length > 0 && html`${words} <code><${Text} value=${[values].flat().join(" ")} /></code> `;
  const field = (name) => ({ value: form[name], onChange: (value) => setForm((old) => ({ ...old, [name]: value })), mono: true });
  const listed = rules?.scope_format === "list"; // its members may hold spaces
  const scope = listed ? form.scope.split("\n").map((line) => line.trim()).filter(Boolean) : form.scope.trim();
  const fields = { sub: form.sub, aud: form.aud.split(" ").filter(Boolean), scope, ttl: form.ttl.trim() };
  const claims = form.claims.trim();
  const sign = command`signet jwt sign ${issuer} ${profile} ${flags({ ...fields, ...listed && { scope: "", "scope-item": scope }, "claims-file": claims && "claims.json" })}`;
  const { required, allowed, forbidden } = rules?.claims ?? {};
  return html`
    <${ActionDialog} title="Issue a token" confirm="Issue" ...${rest} act=${() => post(path`jwt/sign/${issuer}/${profile}`, bodyOf(fields, claims))}
      command=${sign}>
      <p>This is a real token of <b><${Text} value=${issuer} /></b> by the profile <b><${Text} value=${profile} /></b>. It replaces the token on this screen.</p>
      <${Field} label="Subject" ...${field("sub")} hint=${rule("Must match", rules?.subject)} />
      <${Field} label="Audience" ...${field("aud")} hint=${rule("Allowed:", rules?.audience) || "Separate several by spaces."} />
      <${Field} label=${listed ? "Scopes, one per line" : "Scopes"} rows=${listed ? 3 : undefined} ...${field("scope")} hint=${rule("Allowed:", rules?.scopes)} />
      <${Field} label="Lifetime" ...${field("ttl")}
        hint=${`Such as 10m.${rules?.ttl ? ` The default is ${duration(rules.ttl)}, the limit ${duration(rules.max_ttl)}.` : ""}`} />
      <${Field} label="Other claims, as a JSON object" rows="3" ...${field("claims")}
        hint=${html`Sent as typed. For the command, save them as claims.json. ${rule("Required:", required)}${rule("Allowed:", allowed)}${rule("Forbidden:", forbidden)}`} />
    <//>`;
}
