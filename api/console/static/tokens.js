// The document at /ui/tokens. Its Content-Security-Policy forbids every request, so it loads all of
// its modules at the start.
import { Frame } from "./parts/frame.js";
import { html, start } from "./parts/html.js";
import { useStored } from "./parts/storage.js";
import { Text } from "./parts/text.js";
import { takeDocumentTime } from "./screens/tokens/clock.js";
import { Tokens } from "./screens/tokens/index.js";

function Page() {
  const session = useStored("session");
  const where = html`<b>${location.host}</b><span>This page works offline</span>`;
  const me = session
    ? html`<b class="wide-only"><${Text} value=${session.name} fold=${60} /></b><a href="./#/cluster">Your session</a>`
    : html`<span class="wide-only">Not logged in. Tokens and unsealing need no log-in.</span><a href="./#/login">Log in</a>`;
  return html`<${Frame} section="tokens" where=${where} me=${me}><${Tokens} /><//>`;
}

takeDocumentTime();
start(Page);
