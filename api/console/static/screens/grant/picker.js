// "What can it use?"
import { Checkbox, verbatim } from "../../parts/controls.js";
import { html, useState } from "../../parts/html.js";
import { Text, count } from "../../parts/text.js";
import { typeName } from "../keys/describe.js";
import { permissionsOf, pickOf, targetID, targetName } from "./permissions.js";

const mostShown = 5;

function Target({ target, pick, onChange }) {
  const toggle = (id, on) =>
    onChange({ ...pick, allowed: on ? [...pick.allowed, id] : pick.allowed.filter((one) => one !== id) });
  const kind = target.issuer ? "Token profile" : target.info ? `${typeName(target.info)} key` : "Key";
  return html`
    <li class=${pick && "picked"}>
      <div class="spacer">
        <${Checkbox} label=${html`<${Text} value=${targetName(target)} fold=${Infinity} />`} value=${!!pick}
          onChange=${(on) => onChange(on && pickOf(target))} />
      </div>
      ${!pick ? html`<span class="muted">${kind}</span>` : html`
        <div class="row" role="group" aria-label="Permissions for ${targetName(target)}">
          ${permissionsOf(target).map(({ id, label }) => html`
            <${Checkbox} label=${label} value=${pick.allowed.includes(id)} onChange=${(on) => toggle(id, on)} />`)}
        </div>`}
    </li>`;
}

export function Picker({ targets, partial, picks, onChange }) {
  const [search, setSearch] = useState("");
  const picked = new Map(picks.map((pick) => [targetID(pick), pick]));
  const found = targets.filter((target) => targetName(target).toLowerCase().includes(search.trim().toLowerCase()));
  const first = found.slice(0, mostShown), profiles = targets.filter((target) => target.issuer).length;
  const change = (id, pick) => (picked.set(id, pick), onChange([...picked.values()].filter(Boolean)));
  return html`
    <div class="box picker">
      <input class="input" aria-label="Search keys and token profiles" data-search value=${search} ...${verbatim}
        placeholder="Search ${count(targets.length - profiles, "key")} and ${count(profiles, "token profile")}"
        onInput=${(e) => setSearch(e.target.value)} onKeyDown=${(e) => e.key === "Enter" && e.preventDefault()} />
      <ul>
        ${targets.filter((target) => first.includes(target) || picked.has(targetID(target))).map((target) => {
          const id = targetID(target);
          return html`<${Target} key=${id} target=${target} pick=${picked.get(id)}
            onChange=${(pick) => change(id, pick)} />`;
        })}
        ${found.length > mostShown && html`<li class="muted">Search to find the others.</li>`}
        ${!found.length && html`<li class="muted">No keys or profiles found.</li>`}
      </ul>
    </div>
    ${partial && html`
      <p class="small warn">
        This list is incomplete. If a key or profile is missing, open it and choose Grant access there.
      </p>`}`;
}
