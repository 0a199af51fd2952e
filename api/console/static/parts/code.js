// A framed snippet or file, ready to copy.
import { Button, CopyButton, download } from "./controls.js";
import { html } from "./html.js";
import { Text } from "./text.js";

const highlighted = /("(?:\\.|[^"\\\n])*"|^ *(?:export|import|signet|curl|cosign|git|policy|role|path|auth\w*)(?= [^ =]))/m;

/** `head` holds a title or tabs. With `file`, the text can be downloaded under that name. The children are a note. */
export const Code = ({ head, text, file, children }) => html`
  <div class="code">
    <div class="tabs">
      ${typeof head === "string" ? html`<h3>${head}</h3>` : head}
      <span class="row">
        <${CopyButton} kind="small quiet" text=${text} />
        ${file && html`<${Button} kind="small quiet" onClick=${() => download(file, [text])}>Download<//>`}
      </span>
    </div>
    <pre>${text.split(highlighted).map((part, i) => html`
      <${i % 2 === 0 ? "span" : part[0] === '"' ? "i" : "b"}><${Text} value=${part} lines fold=${Infinity} /><//>`)}
    </pre>
    ${children && html`<p>${children}</p>`}
  </div>`;
