// The Tokens screen of the document that can send no request.
import { Segments, Tag } from "../../parts/controls.js";
import { html, useState } from "../../parts/html.js";
import { Icon } from "../../parts/icon.js";
import { handOver, takeOver } from "../../parts/storage.js";
import { Workbench } from "./workbench.js";

const modes = { page: "On this page only", server: "With the server" };

// The text around the token stays behind, because it may hold other secrets. So does an audience that looks like one.
function toServer(token, audience) {
  if (token) handOver(token);
  location.assign(/^(?!.*(eyJ|sg\w\.|[\w+/]{40})).+$/.test(audience) ? `./#/tokens?${new URLSearchParams({ audience })}` : "./#/tokens");
}

export function Tokens() {
  const [text, setText] = useState(takeOver);
  const tools = (token, audience) => html`
    <${Segments} label="Where tokens are checked" options=${modes} value="page" onChange=${(mode) => mode === "server" && toServer(token, audience)} />
    <${Tag} tone="good"><${Icon} name="lock" size="13" weight="1.9" /><span>Nothing leaves this page<span class="wide-only">; your browser enforces that</span></span><//>`;
  return html`<${Workbench} text=${text} onText=${setText} headingTools=${tools} onServer=${toServer} />`;
}
