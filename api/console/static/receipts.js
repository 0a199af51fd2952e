// The document at /ui/receipts. Its Content-Security-Policy forbids every request.
import { OfflineFrame } from "./parts/frame.js";
import { html, start } from "./parts/html.js";
import { ReceiptCheck } from "./screens/receipts.js";

start(() => html`<${OfflineFrame} section="audit"><${ReceiptCheck} /><//>`);
