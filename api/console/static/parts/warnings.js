// The warnings of writes that have no place of their own on a screen. The screen that made a write may be gone by the
// time the user reads them, so they stay at the top of the page until they are dismissed.
import { Button, Notice } from "./controls.js";
import { html, useEffect, useState } from "./html.js";
import { Text } from "./text.js";

const most = 20;
let texts = [], redraw; // the component can't hold the texts, because each screen mounts it anew

function setTexts(next) {
  texts = next;
  redraw?.(next);
}

/** Adds warnings to the page's notice. */
export const warn = (more) => setTexts([...new Set([...texts, ...more])].slice(-most));

export const WarningLines = ({ texts }) => texts?.map((text) => html`<p>Warning: <${Text} value=${text} fold=${2000} /></p>`);

/** The page's notice. It is emptied when the session ends, so that the next user doesn't see it. */
export function PageWarnings({ session }) {
  [, redraw] = useState();
  useEffect(() => void (session || setTexts([])), [!session]);
  // A sticky notice could cover the focused control, so the page scrolls to a new warning instead.
  useEffect(() => void document.querySelector(".page-warnings")?.scrollIntoView({ block: "nearest" }), [texts]);
  const dismiss = () => (setTexts([]), document.querySelector("main").focus({ preventScroll: true }));
  return texts.length > 0 && html`
    <div class="page-warnings">
      <${Notice} tone="warn"><div class="stack">
        <${WarningLines} texts=${texts} />
        <p><${Button} kind="small" onClick=${dismiss}>Dismiss<//></p>
      </div><//>
    </div>`;
}
