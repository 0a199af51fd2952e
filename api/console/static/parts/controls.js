// Controls that all documents use. None of them sends a request.
import { html, useEffect, useId, useLayoutEffect, useRef, useState } from "./html.js";

/** A titled part of a page. `about` follows the title, and `tools` go to the right. The class "box" frames it. */
export const Section = ({ title, about, tools, class: more = "", children }) => html`
  <section class="section ${more}">
    <header class="row">
      <h2>${title}</h2>${about && html`<span class="muted">${about}</span>`}<span class="spacer" />${tools}
    </header>
    ${children}
  </section>`;

/** `tone` is good, bad, warn, accent or absent. The text must say the state, because colour is not enough. */
export const Tag = ({ tone = "", children }) => html`<span class="tag ${tone}">${children}</span>`;

/** A message that screen readers announce. */
export const Notice = ({ tone = "", children }) => html`<div class="notice ${tone}" role=${tone === "bad" ? "alert" : "status"}>${children}</div>`;

/** `kind` holds any of primary, danger, quiet, small, and large, or is link. `shortcut` only shows a key; useCommands binds it. */
export const Button = ({ kind = "", shortcut, children, ...rest }) => html`
  <button type="button" class=${kind === "link" ? kind : `button ${kind}`} ...${rest}>
    ${children}${shortcut && html`<kbd aria-hidden="true">${shortcut}</kbd>`}
  </button>`;

/** One choice of a few. `options` maps values to labels. */
export const Segments = ({ label, options, value, onChange }) => html`
  <div class="segments" role="group" aria-label=${label}>
    ${Object.entries(options).map(([option, text]) => html`
      <button type="button" aria-pressed=${option === value} onClick=${() => onChange(option)}>${text}</button>`)}
  </div>`;

// A browser's spelling service may send the text away, and corrections would change it.
export const verbatim = { spellcheck: false, autocomplete: "off", autocapitalize: "off", "data-gramm": "false" };

/** A labelled input: a textarea with `rows`, a select with `options` (values, or [value, label] pairs). */
export function Field({ label, hint, value, onChange, options, mono, ...rest }) {
  const id = useId();
  const element = options ? "select" : rest.rows ? "textarea" : "input";
  return html`
    <div class="field">
      <label for=${id}>${label}</label>
      <${element} id=${id} class="input ${mono ? "mono" : ""}" value=${value} onInput=${(e) => onChange(e.target.value)}
        aria-describedby=${hint ? id + "-hint" : undefined} ...${verbatim} ...${rest}>
        ${options?.map((option) => html`<option value=${[option].flat()[0]}>${[option].flat().at(-1)}</option>`)}
      <//>
      ${hint && html`<p id="${id}-hint" class="small muted">${hint}</p>`}
    </div>`;
}

export const Checkbox = ({ label, value, onChange }) => html`
  <label class="check"><input type="checkbox" checked=${value} onChange=${(e) => onChange(e.target.checked)} />${label}</label>`;

/** Puts the exact text on the clipboard, and reports whether the browser allowed it. */
export async function copy(text) {
  try {
    await navigator.clipboard.writeText(text);
    return true;
  } catch { // without HTTPS there is only the older way
    const fill = (e) => (e.clipboardData.setData("text/plain", text), e.preventDefault());
    document.addEventListener("copy", fill);
    const done = document.execCommand("copy");
    document.removeEventListener("copy", fill);
    return done;
  }
}

/** Has the browser save the parts as one file. */
export function download(name, parts) {
  const link = Object.assign(document.createElement("a"), { href: URL.createObjectURL(new Blob(parts)), download: name });
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}

export function CopyButton({ text, children = "Copy", ...rest }) {
  const [result, setResult] = useState("");
  useEffect(() => {
    const timer = result && setTimeout(() => setResult(""), 2000);
    return () => clearTimeout(timer);
  }, [result]);
  const run = async () => setResult(await copy(text) ? "Copied" : "The browser blocked copying");
  return html`<${Button} aria-live="polite" onClick=${run} ...${rest}>${result || children}<//>`;
}

/** A modal dialog, open while it is rendered. It focuses its first input, and returns the focus when it closes. */
export function Dialog({ title, onClose, children }) {
  const ref = useRef(), id = useId();
  useLayoutEffect(() => {
    const dialog = ref.current, opener = document.activeElement;
    dialog.showModal();
    dialog.querySelector("input, textarea, select")?.focus();
    return () => {
      dialog.close();
      (opener?.isConnected ? opener : document.querySelector("main")).focus();
    };
  }, []);
  return html`
    <dialog ref=${ref} aria-labelledby=${id} onCancel=${(e) => (e.preventDefault(), onClose())}>
      <div class="stack">
        <div class="row"><h2 id=${id}>${title}</h2><${Button} kind="small" shortcut="Esc" onClick=${onClose}>Close<//></div>
        ${children}
      </div>
    </dialog>`;
}
