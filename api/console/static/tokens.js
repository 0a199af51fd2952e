// The document at /ui/tokens. Its Content-Security-Policy forbids every request, so it loads all of
// its modules at the start.
import { OfflineFrame } from "./parts/frame.js";
import { html, start } from "./parts/html.js";
import { takeDocumentTime } from "./screens/tokens/clock.js";
import { Tokens } from "./screens/tokens/index.js";

const Page = () => html`<${OfflineFrame} section="tokens"><${Tokens} /><//>`;

takeDocumentTime();
start(Page);
