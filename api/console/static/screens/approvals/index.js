// Approvals: the open requests, all requests of a key, or one request.
import { Loaded, usePermitted } from "../../parts/actions.js";
import { get } from "../../parts/api.js";
import { Notice } from "../../parts/controls.js";
import { Heading } from "../../parts/frame.js";
import { html } from "../../parts/html.js";
import { Nothing } from "../../parts/layout.js";
import { href } from "../../parts/route.js";
import { visible } from "../../parts/text.js";
import { RequestPage } from "./request.js";
import { Requests, requestsPath } from "./words.js";

function List({ mount, name }) {
  const at = name ? requestsPath({ mount, key: name }) : "sys/approvals";
  const found = usePermitted([at, "read"], (signal) => get(at, {}, signal), [], {});
  return html`
    <${Heading} title=${name ? visible(name) : "Approvals"} crumb=${name && ["Approvals", href("approvals")]}
      about=${name ? "Recent requests for this key" : "Open requests that you have permission to read"} />
    <${Loaded} from=${found}>${({ requests, truncated }) => html`
      ${truncated && html`<${Notice} tone="warn">Older requests are left out. To see them, open their key.<//>`}
      ${requests.length ? html`<${Requests} requests=${requests} />` : html`
        <${Nothing} title=${name ? "No requests" : "No open requests"}>
          ${!name && html`
            A key can require people's approval before it signs. To set that up, open
            ${" "}<a href=${href("keys")}>a key</a> and choose Require approval from its menu.`}
        <//>`}`}
    <//>`;
}

export default function Approvals({ params, session }) {
  const mount = params.get("mount") || "transit", name = params.get("key"), id = params.get("id");
  return html`<${name && id ? RequestPage : List} key=${String(params)} ...${{ mount, name, id, session }} />`;
}
