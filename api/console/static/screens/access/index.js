// The tabs of Access.
import { Heading } from "../../parts/frame.js";
import { html, useState } from "../../parts/html.js";
import { Tabs } from "../../parts/layout.js";
import { href } from "../../parts/route.js";
import { Application, Applications } from "./applications.js";
import { Limits } from "./limits.js";
import { Policies } from "./policies.js";
import { Roles } from "./roles.js";
import { ServiceToken, ServiceTokens } from "./tokens.js";
import { WhyDenied } from "./why.js";

function Callers(props) {
  const [changes, setChanges] = useState(0);
  const { application, accessor } = props.params, Open = application ? Application : accessor && ServiceToken;
  return html`
    ${Open && html`<${Open} key=${application ?? accessor} ...${props} onChange=${() => setChanges(changes + 1)} />`}
    <div class="access-pair">
      <${Applications} ...${props} changes=${changes} /><${ServiceTokens} ...${props} changes=${changes} />
    </div>`;
}

const parts = new Map([
  ["", ["Applications and tokens", Callers]], ["roles", ["Roles", Roles]], ["policies", ["Policies", Policies]],
  ["limits", ["Rate limits", Limits]], ["check", ["Check access", WhyDenied]],
]);

function partOf(params) {
  if (parts.has(params.get("part"))) return params.get("part");
  const has = (...names) => names.some((name) => params.has(name));
  return has("path", "request_id", "who") && !has("application", "accessor") ? "check" : "";
}

export default function Access({ params, session }) {
  const [drafts] = useState(new Map()); // by policy name; they outlive a change of the question
  const part = partOf(params);
  const tabs = [...parts].map(([id, [label]]) => ({ label, link: href("access", { part: id }), current: id === part }));
  return html`
    <${Heading} title="Access">
      <a class="button ${part === "check" ? "" : "primary"}" href=${href("grant")}>Grant access</a>
    <//>
    <${Tabs} label="Access" tabs=${tabs} />
    <${parts.get(part)[1]} params=${Object.fromEntries(params)} session=${session} drafts=${drafts} />`;
}
