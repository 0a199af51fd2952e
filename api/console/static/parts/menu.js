// The menu that holds a page's rare actions.
import { Needs } from "./actions.js";
import { Button } from "./controls.js";
import { html, useEffect, useRef, useState } from "./html.js";
import { Icon } from "./icon.js";
import { useCommands } from "./keyboard.js";

/** Each item is { label, run }, with optional `lacks`, `danger`, and `key`. The items are also keyboard commands. */
export function Menu({ label, items }) {
  const [open, setOpen] = useState(false);
  const ref = useRef(), offered = items.filter(Boolean);
  useCommands(offered.filter((item) => !item.lacks));
  useEffect(() => {
    const stop = new AbortController(), leave = (e) => ref.current.contains(e.target) || setOpen(false);
    if (open) for (const type of ["pointerdown", "focusin"]) addEventListener(type, leave, { signal: stop.signal });
    return () => stop.abort();
  }, [open]);

  // The menu's button takes the focus, so that a dialog has somewhere to return it to.
  const close = () => (ref.current.firstChild.focus(), setOpen(false));
  const onKeyDown = (e) => {
    const by = { ArrowDown: 1, ArrowUp: -1 }[e.key], buttons = [...ref.current.querySelectorAll("button:enabled")];
    if (e.key === "Escape") close();
    if (!by || !open) return;
    e.preventDefault();
    buttons[buttons.indexOf(e.target) + by]?.focus();
  };
  return html`
    <div class="menu" ref=${ref} onKeyDown=${onKeyDown}>
      <${Button} kind=${label ? "" : "square"} aria-label=${label ?? "More actions"} aria-expanded=${open}
        onClick=${() => setOpen(!open)}>${label}<${Icon} name=${label ? "down" : "dots"} weight=${label ? 2 : 3} /><//>
      ${open && html`
        <div>${offered.map((item, i) => html`
          ${item.danger && !offered[i - 1]?.danger && html`<hr />`}
          <button type="button" class=${item.danger && "bad"} disabled=${!!item.lacks}
            onClick=${() => (close(), item.run())}>${item.label}</button>
          ${item.lacks && html`<p><${Needs} lacks=${item.lacks} /></p>`}`)}
        </div>`}
    </div>`;
}
