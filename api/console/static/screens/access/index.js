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

/** Returns a tab that lists objects, below the one that the fragment's `open` names. */
const listWith = (List, Open, open) => function Tab(props) {
  const [changes, setChanges] = useState(0);
  const id = props.params[open];
  return html`
    ${id && html`<${Open} key=${id} ...${props} onChange=${() => setChanges(changes + 1)} />`}
    <${List} ...${props} changes=${changes} />`;
};

const parts = new Map([
  ["", ["Tokens", listWith(ServiceTokens, ServiceToken, "accessor")]],
  ["applications", ["Applications", listWith(Applications, Application, "application")]],
  ["roles", ["Roles", Roles]],
  ["policies", ["Policies", Policies]],
  ["limits", ["Rate limits", Limits]],
  ["check", ["Check access", WhyDenied]],
]);

function partOf(params) {
  if (parts.has(params.get("part"))) return params.get("part");
  if (params.has("application")) return "applications";
  if (params.has("accessor")) return "";
  return ["path", "request_id", "who"].some((name) => params.has(name)) ? "check" : "";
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
    <${parts.get(part)[1]} params=${{ ...Object.fromEntries(params), part }} session=${session}
      drafts=${drafts} />`;
}
