// The search bar, and the forms of the common searches.
import { Action, Problem } from "../../parts/actions.js";
import { request, useAction } from "../../parts/api.js";
import { Button, Field, verbatim } from "../../parts/controls.js";
import { html, useEffect, useRef, useState } from "../../parts/html.js";
import { Choice } from "../../parts/layout.js";
import { Menu } from "../../parts/menu.js";
import { go } from "../../parts/route.js";
import { Text, visible } from "../../parts/text.js";
import { chipsOf, credential, jtiIn, periodForms, presets, secretRefusal, share, timeOf, withTyped, without } from "./question.js";

const optionsWith = (time) => presets.some(([value]) => value === time) ? presets : [...presets, [time, visible(time)]];

/** The buttons that keep or leave out a value. */
export const Pick = ({ name, value, onPick }) => html`
  <span class="audit-pick">
    <button type="button" aria-label="Only ${name} ${visible(value)}" title="Only this"
      onClick=${() => onPick(name, value)}>+</button>
    <button type="button" aria-label="Exclude ${name} ${visible(value)}" title="Exclude this"
      onClick=${() => onPick(name, value, true)}>−</button>
  </span>`;

function Chip({ name, value, onRemove }) {
  const label = { exclude: "not", text: "contains" }[name] ?? name;
  return html`
    <span class="chip ${name === "exclude" ? "not" : ""}">
      <b>${label}</b><span><${Text} value=${value} fold=${60} /></span>
      <button type="button" aria-label="Remove ${label} ${visible(value)}" onClick=${onRemove}>×</button>
    </span>`;
}

/** `ask` shows a question, and throws if it holds a secret. */
export function Search({ q, ask, lacks }) {
  const [typed, setTyped] = useState("");
  const [form, setForm] = useState("");
  const input = useRef(), time = timeOf(q);
  const submit = useAction(() => (setTyped(""), ask(withTyped(q, typed)))); // a refused secret must not stay in the field
  const questions = {
    "Who used a key?": () => setForm("key"),
    "What did a token do?": () => setForm("token"),
    "What was denied, and why?": () => (setForm(""), ask({ outcome: "refused", by: "code", time: q.time })),
    "Who changed something?": () => (setForm(""), ask({ kind: "change", time: q.time })),
    "What did a policy or role allow?": () => go("audit", { history: "policy" }),
    "What were all changes to keys and access?": () => go("audit", { history: "all", time: "90d" }),
    "Find a value by its hash": () => setForm("hash"),
  };
  const close = () => (setForm(""), input.current.focus());
  return html`
    <div class="stack">
      <form class="audit-search row" role="search" onSubmit=${submit.run}>
        <div class="chips">
          ${chipsOf(q).map(([name, value]) => html`
            <${Chip} name=${name} value=${value}
              onRemove=${() => (ask(without(q, name, value)), input.current.focus())} />`)}
          <input ref=${input} data-search aria-label="Add a filter"
            placeholder="Search text, paste a JWT, or filter with key: and who:"
            value=${typed} onInput=${(e) => setTyped(e.target.value)} ...${verbatim} />
        </div>
        <${Choice} label="Period, in UTC" options=${[...optionsWith(time), ["", "Other dates…"]]}
          value=${form === "time" ? "" : time}
          onChange=${(value) => value ? (setForm(""), ask({ ...q, time: value })) : setForm("time")} />
        <${Button} type="submit" kind="wide-only">Search<//>
        <${Menu} label="Common searches" items=${Object.entries(questions).map(([label, run]) => ({ label, run }))} />
      </form>
      <${Problem} error=${submit.error} />
      ${form && html`
        <${Question} key=${form} form=${form} q=${q} lacks=${lacks} onClose=${close}
          ask=${(next) => (submit.reset(), ask(next), close())} />`}
    </div>`;
}

async function hashesOf(key, claim, value) {
  const input = btoa(Array.from(new TextEncoder().encode(value), (byte) => String.fromCharCode(byte)).join(""));
  const { data, warnings } = await request("POST", "sys/audit-hash", { body: { key, claim, input }, ownWarnings: true });
  if (data.incomplete) throw new Error(warnings.at(-1)); // the hashes would miss records
  return data.hashes.join(",");
}

function Question({ form, q, ask, lacks, onClose }) {
  const [key, setKey] = useState(q.key ?? "");
  const [value, setValue] = useState("");
  const [claim, setClaim] = useState("");
  const [time, setTime] = useState(form === "time" ? "" : timeOf(q));
  const element = useRef();
  useEffect(() => element.current.querySelector("input").focus(), []);
  const action = useAction(async () => {
    if (form === "time") return ask({ ...q, time });
    if (form === "key") return ask({ key: key.trim(), kind: "use", time });
    setValue("");
    if (form === "token") return ask(jtiIn(value) ? { jti: jtiIn(value) } : { accessor: value.trim(), descendants: "true" });
    if (credential.test([key, claim, value]) || share.test([key, claim]) || share.exec(value)?.[0] === value.trim()) {
      throw new Error(secretRefusal);
    }
    ask({ key: key.trim(), hash: await hashesOf(key.trim(), claim.trim(), value) });
  });
  return html`
    <form ref=${element} class="box pad stack" onSubmit=${action.run} onKeyDown=${(e) => e.key === "Escape" && onClose()}>
      <div class="audit-fields">
        ${["key", "hash"].includes(form) && html`
          <${Field} label="Key or issuer" required mono value=${key} onChange=${setKey} />`}
        ${form === "key" && html`
          <${Field} label="When, in UTC" value=${time} onChange=${setTime} options=${optionsWith(timeOf(q))} />`}
        ${form === "time" && html`
          <${Field} label="Dates, in UTC" required hint=${periodForms} value=${time} onChange=${setTime} />`}
        ${form === "token" && html`
          <${Field} label="JWT, or a token's accessor" required mono value=${value} onChange=${setValue}
            hint="Only the jti of a JWT is sent. An accessor also finds the token's console sessions and descendants." />`}
        ${form === "hash" && html`
          <${Field} label="Value" required mono rows="2" value=${value} onChange=${setValue}
            hint="The exact message, signature, ciphertext, JWT or claim. It is sent to this node. For a file, use signet audit search --value-file." />
          <${Field} label="Claim name (optional)" mono placeholder="sub" value=${claim} onChange=${setClaim} />`}
      </div>
      <${Problem} error=${action.error} />
      <div class="row">
        <${Action} type="submit" kind="primary" lacks=${form === "hash" && lacks("sys/audit-hash", "update", "sudo")}>
          Show
        <//>
        <${Button} onClick=${onClose}>Cancel<//>
      </div>
    </form>`;
}
