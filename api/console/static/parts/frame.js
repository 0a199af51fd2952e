// The frame around every screen of all documents.
import { Button, Notice } from "./controls.js";
import { html, useEffect, useErrorBoundary, useLayoutEffect, useState } from "./html.js";
import { Icon, Logo } from "./icon.js";
import { Keyboard, useCommands } from "./keyboard.js";
import { useStored } from "./storage.js";
import { Text, visible } from "./text.js";
import { relative, useNow } from "./time.js";

// The links are relative to /ui/, so that a proxy may put a prefix before it.
const sections = [
  { id: "overview", name: "Overview", key: "g o" },
  { id: "keys", name: "Keys", key: "g k" },
  { id: "issuers", name: "Issuers", key: "g i", rare: true },
  { id: "access", name: "Access", key: "g p", rare: true },
  { id: "approvals", name: "Approvals", key: "g r" },
  { id: "audit", name: "Audit log", key: "g a" },
  { id: "cluster", name: "Cluster", key: "g c", rare: true },
  { id: "tokens", name: "JWT debugger", key: "g t", rare: true, href: "tokens" },
].map((section) => ({ href: `./#/${section.id}`, ...section }));

const destinations = [
  ...sections, { name: "Grant access", href: "./#/grant" }, { name: "Check a receipt", href: "receipts" },
];

// On a phone, the rare sections appear after a press on More.
function Navigation({ section, badges }) {
  const [unfolded, setUnfolded] = useState(false);
  return html`
    <nav aria-label="Sections" class=${unfolded ? "unfolded" : ""}>
      ${sections.map(({ id, name, href, rare }) => html`
        ${id === "cluster" && html`<hr />`}
        <a href=${href} class=${rare && "rare"} aria-current=${id === section ? "page" : undefined}
          onClick=${() => setUnfolded(false)}>
          <${Icon} name=${id} size="17" weight="1.7" />${name}${badges?.[id]}
        </a>`)}
      <button type="button" class="narrow-only" aria-expanded=${unfolded} onClick=${() => setUnfolded(!unfolded)}>
        <${Icon} name="more" size="17" weight="1.7" />More
      </button>
    </nav>`;
}

export const Avatar = ({ name }) => html`
  <span class="avatar" aria-hidden="true">${/[a-z\d]/i.exec(name)?.[0].toUpperCase()}</span>`;

// A time in the past isn't shown, because the session continues if its token was renewed elsewhere.
function SessionEnd({ time }) {
  const millisecondsLeft = Date.parse(time) - useNow();
  return millisecondsLeft > 2000 && html`<p class="wide-only">Session ends ${relative(time)}</p>`;
}

function Account({ onLogOut }) {
  const session = useStored("session");
  if (!session) return html`<div><p class="wide-only">Not logged in</p><a href="./#/login">Log in</a></div>`;
  return html`
    <${Avatar} name=${session.name} />
    <div>
      <b class="wide-only" title=${visible(session.name)}><bdi>${visible(session.name)}</bdi></b>
      <${SessionEnd} time=${session.ends_at} />
      ${onLogOut ? html`<${Button} kind="link" onClick=${onLogOut}>Log out<//>`
        : html`<a href="./#/overview">Your session</a>`}
    </div>`;
}

/** `where` describes the node, and `badges` maps sections to what follows their names. */
export function Frame({ section, cluster, where, badges, onLogOut, children }) {
  const [dialog, setDialog] = useState("");
  useCommands(destinations.map((to) => ({ label: `Go to ${to.name}`, key: to.key, run: () => location.assign(to.href) })));
  const skip = (e) => (e.preventDefault(), document.querySelector("main").focus()); // the fragment belongs to the screen
  return html`
    <div class="app">
      <header class="rail">
        <a class="skip" href="#main" onClick=${skip}>Skip to content</a>
        <div class="brand">
          <${Logo} /><span class="clipped"><b>Signet</b><${Text} value=${cluster || location.host} /></span>
        </div>
        <button type="button" class="jump wide-only" onClick=${() => setDialog("commands")}>
          <${Icon} name="search" weight="1.7" />Go to…<kbd>Ctrl K</kbd>
        </button>
        <${Navigation} section=${section} badges=${badges} />
        ${where}
        <div class="me"><${Account} onLogOut=${onLogOut} /></div>
      </header>
      <main id="main" tabindex="-1"><${Guard} key=${section}>${children}<//></main>
    </div>
    <${Keyboard} dialog=${dialog} setDialog=${setDialog} />`;
}

export const OfflineFrame = (props) => html`
  <${Frame} where=${html`<p class="where">This page works offline</p>`} ...${props} />`;

/** Starts reading at the top of a page within a screen, because the link to it may have been far below. */
export function useTop() {
  useLayoutEffect(() => {
    document.querySelector("main").focus({ preventScroll: true });
    scrollTo(0, 0);
  }, []);
}

// Without this, a screen that throws would go on showing its last result.
function Guard({ children }) {
  const [error] = useErrorBoundary((thrown) => reportError(thrown));
  return error ? html`
    <${Heading} title="This screen failed" />
    <${Notice} tone="bad">
      This is a bug in the console; please report it: <${Text} value=${error} />. <${Reload} />
    <//>` : children;
}

export const Reload = () => html`
  <button type="button" class="link" onClick=${() => location.reload()}>Reload the page</button>`;

/** The first row of a screen, with its actions. `crumb` is [label, link]. It also names the browser's tab. */
export function Heading({ title, crumb, tag, about, children }) {
  useEffect(() => void (document.title = `${title} · Signet`), [title]);
  return html`
    <header class="page-head">
      <div class="spacer">
        <div class="title">
          ${crumb && html`<a class="crumb" href=${crumb[1]}>${crumb[0]}</a>`}<h1>${title}</h1>${tag}
        </div>
        ${about && html`<p class="muted">${about}</p>`}
      </div>
      ${children && html`<div class="row">${children}</div>`}
    </header>`;
}
