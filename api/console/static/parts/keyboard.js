// Shortcuts and the list of all commands. A screen takes part with useCommands, and by marking its
// search input with data-search and one link or button in each row of a list with data-row.
import { Checkbox, Dialog, verbatim } from "./controls.js";
import { html, useEffect, useRef, useState } from "./html.js";
import { store, stored, useStored } from "./storage.js";

const sources = new Set(); // refs to the command lists of the mounted components
const allCommands = () => [...sources].flatMap((source) => source.current).filter(Boolean);

/** Offers commands, each { label, run, key }, while the component is shown. key is optional: "e" or "g t". */
export function useCommands(commands) {
  const source = useRef();
  source.current = commands;
  useEffect(() => {
    sources.add(source);
    return () => sources.delete(source);
  }, []);
}

function moveFocus(selector, by) {
  const items = [...document.querySelectorAll(selector)];
  items[Math.max(0, items.indexOf(document.activeElement) + by)]?.focus();
}

export const isTyping = (element) => element.matches?.("textarea, select, input:not([type=checkbox], [type=radio])");

/** Listens for keys, and shows the dialog "help" or "commands". The frame renders it once. */
export function Keyboard({ dialog, setDialog }) {
  useCommands([
    { label: "Search", key: "/", run: () => document.querySelector("[data-search]")?.focus() },
    { label: "Next row", key: "j", run: () => moveFocus("[data-row]", 1) },
    { label: "Previous row", key: "k", run: () => moveFocus("[data-row]", -1) },
    { label: "Keyboard help", key: "?", run: () => setDialog("help") },
  ]);
  useEffect(() => {
    let prefix = "";
    const listen = (e) => {
      if (e.defaultPrevented || document.querySelector("dialog[open]")) return;
      if (e.key === "k" && (e.ctrlKey || e.metaKey)) return e.preventDefault(), setDialog("commands");
      if (isTyping(e.target)) return e.key === "Escape" && e.target.blur();
      if (e.ctrlKey || e.metaKey || e.altKey || e.key?.length === 1 && stored("letters-off")) return;
      const command = allCommands().find((c) => c.key === prefix + e.key);
      prefix = !prefix && e.key === "g" ? "g " : "";
      if (command) e.preventDefault(), command.run();
    };
    addEventListener("keydown", listen);
    return () => removeEventListener("keydown", listen);
  }, []);
  return dialog && html`<${dialog === "help" ? Help : Commands} onClose=${() => setDialog("")} />`;
}

const keyName = (key) => key === "Escape" ? "Esc" : key;

function Commands({ onClose }) {
  const [filter, setFilter] = useState("");
  const words = filter.toLowerCase().split(" ");
  const found = allCommands().filter((c) => words.every((word) => c.label.toLowerCase().includes(word)));
  const run = (command) => (onClose(), setTimeout(command.run)); // after the dialog has returned the focus
  const onKeyDown = (e) => {
    const by = { ArrowDown: 1, ArrowUp: -1 }[e.key];
    if (by) e.preventDefault(), moveFocus("dialog input, .commands button", by);
    if (e.key === "Enter" && isTyping(e.target) && found[0]) e.preventDefault(), run(found[0]);
  };
  return html`
    <${Dialog} title="All commands" onClose=${onClose}>
      <div class="stack" onKeyDown=${onKeyDown}>
        <input class="input" aria-label="Find a command" placeholder="Find a command" value=${filter} onInput=${(e) => setFilter(e.target.value)} ...${verbatim} />
        <ul class="commands">
          ${found.map((c) => html`<li><button type="button" onClick=${() => run(c)}>${c.label}${c.key && html`<kbd>${keyName(c.key)}</kbd>`}</button></li>`)}
        </ul>
        ${!found.length && html`<p class="muted">No matching commands.</p>`}
      </div>
    <//>`;
}

function Help({ onClose }) {
  const off = useStored("letters-off");
  const keys = [...allCommands(), { key: "Ctrl K", label: "All commands" }, { key: "Enter", label: "Open the row" }];
  return html`
    <${Dialog} title="Keyboard help" onClose=${onClose}>
      <${Checkbox} label="Single keys run commands" value=${!off} onChange=${(on) => store("letters-off", on ? null : true)} />
      <dl class="facts">${keys.map((c) => c.key && html`<dt><kbd>${keyName(c.key)}</kbd></dt><dd>${c.label}</dd>`)}</dl>
      <p class="small muted">Esc leaves a text field, so that single keys work again.</p>
    <//>`;
}
