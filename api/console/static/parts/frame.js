// The frame around every screen of both documents.
import { Notice } from "./controls.js";
import { html, useEffect, useErrorBoundary } from "./html.js";
import { Icon, Logo } from "./icon.js";
import { Keyboard, useCommands } from "./keyboard.js";
import { Text } from "./text.js";

// The links are relative to /ui/, so that a proxy may put a prefix before it.
const sections = [
  { id: "tokens", name: "Tokens", more: " (JWT)", key: "g t", href: "tokens" },
  { id: "issuers", name: "Issuers", more: ", keys", key: "g i", href: "./#/issuers" },
  { id: "audit", name: "Audit", key: "g a", href: "./#/audit" },
  { id: "cluster", name: "Cluster", key: "g c", href: "./#/cluster" },
  { id: "access", name: "Access", key: "g p", href: "./#/access" },
];

/** `where` describes the node, and `me` the session. */
export function Frame({ section, where, me, children }) {
  useCommands(sections.map((s) => ({ label: `Go to ${s.name}${s.more ?? ""}`, key: s.key, run: () => location.assign(s.href) })));
  const skip = (e) => (e.preventDefault(), document.querySelector("main").focus()); // the fragment belongs to the screen
  return html`
    <div class="app">
      <header class="rail">
        <a class="skip" href="#main" onClick=${skip}>Skip to content</a>
        <span class="brand"><${Logo} />Signet</span>
        <p class="where">${where}</p>
        <nav aria-label="Sections">
          ${sections.map((s) => html`
            <a href=${s.href} aria-current=${s.id === section ? "page" : undefined}>
              <${Icon} name=${s.id} size="17" weight="1.7" />
              <span>${s.name}<span class="wide-only">${s.more}</span></span><kbd aria-hidden="true">${s.key}</kbd>
            </a>`)}
        </nav>
        <div class="me">${me}</div>
      </header>
      <main id="main" tabindex="-1"><${Guard} key=${section}>${children}<//></main>
    </div>
    <${Keyboard} />`;
}

// Without this, a screen that throws would go on showing its last result.
function Guard({ children }) {
  const [error] = useErrorBoundary((thrown) => reportError(thrown));
  return error ? html`
    <${Heading} title="This screen failed" />
    <${Notice} tone="bad">This is a bug in the console; please report it: <${Text} value=${error} />. <${Reload} /><//>` : children;
}

export const Reload = () => html`<button type="button" class="link" onClick=${() => location.reload()}>Reload the page</button>`;

/** The first row of a screen. It also names the browser's tab. */
export function Heading({ title, children }) {
  useEffect(() => void (document.title = `${title} · Signet`), [title]);
  return html`<div class="row"><h1>${title}</h1>${children}</div>`;
}
