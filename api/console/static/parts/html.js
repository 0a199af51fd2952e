// The one import for screens: preact, its hooks, and html`…` templates, which never parse a value as markup.
import { h, render } from "../vendor/preact.js";
import htm from "../vendor/htm.js";

export { useEffect, useErrorBoundary, useId, useLayoutEffect, useMemo, useRef, useState } from "../vendor/hooks.js";
export { render };
export const html = htm.bind(h);

/** Replaces the document's placeholder with a component. */
export function start(Component) {
  document.body.replaceChildren();
  render(h(Component), document.body);
}
