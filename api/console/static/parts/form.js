// The one form that creates and changes objects, by the tables of kinds.js.
import { parse, stringify } from "../jose/json.js";
import { Action, Loaded, Problem } from "./actions.js";
import { request, useAction, useLoad } from "./api.js";
import { Button, Checkbox, CopyButton, Dialog, Field, Notice } from "./controls.js";
import { html, useEffect, useRef, useState } from "./html.js";
import { fileOf, given, isZero, nested, typeOf } from "./settings.js";
import { Text, capital, visible } from "./text.js";

/** Reads an object from the answer's text, because JSON.parse would round a large number in a profile. */
export const readExact = async (at, signal) => parse((await request("GET", at, { signal })).text).data;

/** A refusal that the page makes itself. */
const refusal = (field, message) => Object.assign(new Error(message), { field });

/** Returns the name of the form's field that an error is about. The server may name a part of that field. */
const blamed = (error, fields) => fields.find(({ name }) =>
  error?.code === "bad_path" ? name === "name" : `${error?.field}.`.startsWith(name + "."))?.name;

/**
 * Lays what was typed over the stored settings, or over those of a new object. Returns the `settings`, the fields that apply
 * with their `content`, a `fault` if a text cannot be read, and the stored settings that nobody typed in, as `untouched`.
 */
function combine({ kind, stored, typed, initial, context }, name) {
  const settings = { ...stored }, fields = [];
  let fault;
  for (const field of kind.fields) {
    const { type = (value) => value, read = (value) => value, zero } = typeOf(field);
    if (field.when && !field.when(settings, context) || field.later && !stored) {
      delete settings[field.name];
      continue;
    }
    const start = stored ? stored[field.name] : initial?.[field.name] ?? (typeof field.initial === "function" ? field.initial(settings, name) : field.initial);
    const blank = typeOf(field).type && !field.options ? "" : field.default ?? zero;
    const content = typed[field.name] ?? (start === undefined || start === null || isZero(start) && !field.zeroCounts ? blank : type(start));
    fields.push({ ...field, content });
    if (stored && !(field.name in typed)) continue;
    try {
      settings[field.name] = content.trim?.() === "" ? undefined : read(content);
      if (field.required && isZero(content)) throw new Error("choose at least one");
    } catch (error) {
      fault ??= refusal(field.name, error.message);
    }
  }
  const untouched = Object.fromEntries(Object.entries(settings).filter(([name]) => stored && !(name in typed)));
  return { settings: given(kind, settings), fields, fault, untouched };
}

async function save(form, name) {
  const { kind, parent, typed } = form, at = kind.at(parent, name), created = !form.stored;
  if (!name) throw refusal("name", "type a name");
  // The same request creates and overwrites. And a replacement must keep what somebody has changed since the form opened.
  const current = await readExact(at).catch((error) => created && error.status === 404 ? undefined : Promise.reject(error));
  if (created && current) throw refusal("name", "this name is taken; choose another, or close this form and edit the existing one");
  const { settings, fields, fault, untouched } = combine({ ...form, stored: current && kind.settings(current) }, name);
  if (fault) throw fault;
  const body = created || kind.replaces ? { ...untouched, ...settings }
    : Object.fromEntries(fields.filter((field) => field.name in typed).map((field) => [field.name, settings[field.name] ?? field.default ?? typeOf(field).zero]));
  const [to, sent] = kind.write?.(at, body, { created, settings }) ?? [at, body];
  return request("POST", to, { body: stringify(nested(sent)), ownWarnings: true });
}

function Control({ field, error, onChange }) {
  const { label, content, options, mono, type } = field, { rows = field.rows, how, type: text } = typeOf(field);
  const refused = error && html`<span class="refusal" role="alert"><${Text} value=${capital(error.message).replace(/\.?$/, ".")} fold=${1000} /></span>`;
  const hint = [field.hint, how].filter(Boolean).join(" ").split("`").map((part, i) => i % 2 ? html`<code>${part}</code>` : part);
  if (type === "check") {
    return html`<div data-refused=${error && "yes"}><${Checkbox} label=${label} value=${content} onChange=${onChange} /><p class="small muted">${refused}${hint}</p></div>`;
  }
  if (type === "checks") {
    return html`
      <fieldset data-refused=${error && "yes"}>
        <legend>${label}</legend>
        ${options.map((option) => [option].flat()).map(([value, words = value]) => html`
          <${Checkbox} label=${words} value=${content.includes(value)} onChange=${(on) => onChange(on ? [...content, value] : content.filter((v) => v !== value))} />`)}
        <p class="small muted">${refused}${hint}</p>
      </fieldset>`;
  }
  return html`
    <div data-refused=${error && "yes"}>
      <${Field} label=${label} value=${content} onChange=${onChange} options=${options} rows=${rows} mono=${mono} aria-invalid=${!!error}
        placeholder=${options ? undefined : field.placeholder ?? (field.default && text(field.default))} hint=${(error || field.hint || how) && html`${refused}${hint}`} />
    </div>`;
}

function Fields({ action, onClose, ...props }) {
  const { kind, parent, stored, initial } = props;
  const [typed, setTyped] = useState({});
  const typedName = typed.name ?? initial?.name ?? "", name = props.name ?? typedName.trim(), form = { ...props, typed };
  const { settings, fields, fault } = combine(form, name || kind.example);
  const shown = stored ? fields.filter((field) => !field.fixed)
    : [{ name: "name", label: "Name", mono: true, content: typedName, placeholder: `such as ${kind.example}`, ...kind.nameField }, ...fields];
  const culprit = blamed(action.error, shown), ref = useRef();
  useEffect(() => ref.current.querySelector("input, textarea, select").focus(), []);
  useEffect(() => {
    const control = ref.current.querySelector("[data-refused] :is(input, textarea, select)");
    control?.closest("details")?.setAttribute("open", "");
    control?.focus();
    (control?.closest("[data-refused]") ?? ref.current.querySelector(".notice"))?.scrollIntoView({ block: "nearest" });
  }, [action.error]);
  const controls = (more) => shown.filter((field) => !field.more === !more).map((field) => html`
    <${Control} key=${field.name} field=${field} error=${field.name === culprit ? action.error : undefined}
      onChange=${(content) => (setTyped((old) => ({ ...old, [field.name]: content })), field.name === culprit && action.reset())} />`);
  const file = fileOf(kind, kind.label(parent, name || kind.example), settings);
  return html`
    <form class="object-form" ref=${ref} onSubmit=${(e) => (e.preventDefault(), action.run(form, name))}>
      <div class="stack">
        ${!stored && kind.about && html`<p>${kind.about}</p>`}
        ${controls(false)}
        ${shown.some((field) => field.more) && html`<details><summary tabindex="0">More settings</summary><div class="stack">${controls(true)}</div></details>`}
        ${!culprit && html`<${Problem} error=${action.error} />`}
        <div class="row">
          <${Button} type="submit" kind="primary" aria-disabled=${!!action.busy}>${stored ? "Save" : "Create"}<//>
          <${Button} onClick=${onClose} aria-disabled=${!!action.busy}>Cancel<//>
        </div>
      </div>
      <div class="stack as-file">
        <div class="row"><h3 class="spacer">Apply file</h3>${!fault && html`<${CopyButton} kind="small" text=${file}>Copy the file<//>`}</div>
        ${fault ? html`<p class="muted">No file yet: “${fields.find((field) => field.name === fault.field).label}” is incomplete.</p>`
          : html`<pre><${Text} value=${file} lines fold=${Infinity} /></pre>`}
        <p class="small muted">Keep it in version control, and run <code class="nowrap">signet apply -f FILE</code>.</p>
      </div>
    </form>`;
}

/**
 * A dialog that changes the object `name` of a kind, or creates one if there is no name. `parent` is its mount or issuer, `initial` has
 * values that a new one starts with, and `context` goes to the fields' `when`. onDone gets the name, once any warnings have been seen.
 */
export function Form({ kind, parent, name, context = {}, initial, onDone, onClose }) {
  const read = useLoad(name && ((signal) => readExact(kind.at(parent, name), signal).then(kind.settings)), [], { once: true });
  const action = useAction(async (form, saved) => {
    const { warnings } = await save(form, saved);
    return warnings?.length ? { saved, warnings } : onDone(saved);
  });
  const close = () => action.busy || (action.data?.warnings ? onDone(action.data.saved) : onClose());
  const fields = (stored) => html`<${Fields} ...${{ kind, parent, name, context, initial, stored, action }} onClose=${close} />`;
  return html`
    <${Dialog} title=${name ? `Edit ${kind.noun} ${visible(name)}` : `Create ${kind.noun}`} onClose=${close}>
      ${action.data?.warnings ? html`<${Warnings} ...${action.data} onClose=${close} />` : name ? html`<${Loaded} from=${read}>${fields}<//>` : fields()}
    <//>`;
}

function Warnings({ saved, warnings, onClose }) {
  const ref = useRef();
  useEffect(() => ref.current.lastChild.firstChild.focus(), []);
  return html`
    <div class="stack" ref=${ref}>
      <${Notice} tone="warn"><div class="stack">
        <p><b><${Text} value=${saved} /></b> is saved, with ${warnings.length > 1 ? "warnings" : "a warning"}:</p>
        ${warnings.map((text) => html`<p><${Text} value=${text} fold=${2000} /></p>`)}
      </div><//>
      <p><${Button} kind="primary" onClick=${onClose}>Done<//></p>
    </div>`;
}

/** A button that opens a Form with the other properties. `look` is the button's kind, and `label` its name for screen readers. */
export function Edit({ look, label, lacks, children, onDone, ...form }) {
  const [state, setState] = useState();
  return html`
    <${Action} kind=${look} aria-label=${label} lacks=${lacks} onClick=${() => setState("open")}>${children}<//>
    <span class="unseen" role="status">${state === "saved" && "Saved."}</span>
    ${state === "open" && html`<${Form} ...${form} onClose=${() => setState()} onDone=${(name) => (setState("saved"), onDone(name))} />`}`;
}
