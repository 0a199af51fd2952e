// The token's panel: a text field that colours the token inside whatever was pasted.
import { maxText, maxTokens } from "../../jose/find.js";
import { Section, Button, CopyButton, Field, verbatim } from "../../parts/controls.js";
import { html } from "../../parts/html.js";
import { listOf } from "../../parts/text.js";

/** A transparent textarea over `children`, which must be its text with colours. */
export const Overlay = ({ label, value, onChange, children, ...rest }) => html`
  <div class="overlay">
    <div>
      <pre aria-hidden="true">${children}${"\n"}</pre>
      <textarea aria-label=${label} value=${value} onInput=${(e) => onChange(e.target.value)} ...${verbatim} ...${rest} />
    </div>
  </div>`;

/** Colours the parts of a compact token. */
export function Coloured({ text }) {
  const pieces = text.split(/(\.|%2E)/i), last = pieces.length > 5 ? 8 : 4;
  const colour = (i) => i % 2 ? "part-dot" : i === 0 ? "part-header" : i < last ? "part-claims" : "part-signature";
  return [...pieces.slice(0, 9).map((piece, i) => html`<span class=${colour(i)}>${piece}</span>`), pieces.slice(9).join("")];
}

const Legend = ({ token: { encrypted } }) => html`
  <p class="small spacer">
    <b class="part-header">Header</b> · <b class="part-claims">${encrypted ? "Encrypted" : "Claims"}</b>
    ${" · "}<b class="part-signature">${encrypted ? "Tag" : "Signature"}</b>
  </p>`;

export function TokenPanel({ text, onText, found, chosen, onChoose, token, onSample }) {
  const tools = html`
    <${Button} kind="small" onClick=${onSample}>Sample<//>
    ${token && html`<span class="narrow-only"><${CopyButton} kind="small" text=${token.compact} /></span>`}
    <${Button} kind="small" onClick=${() => onText("")}>Clear<//>`;
  const options = found.map((one, i) => [i, `${i + 1}: ${one.name ?? "token"}, ending in ${one.token.slice(-6)}`]);
  return html`
    <${Section} title="Token" class="token" tools=${tools}>
      <div class="pad stack">
        ${found.length > 1 && html`
          <${Field} label=${`${found.length === maxTokens ? "The first" : "Found"} ${found.length} tokens`} options=${options}
            value=${found.indexOf(chosen)} onChange=${(i) => onChoose(found[i].token)} />`}
        ${chosen?.leftOut.length > 0 && html`
          <p class="small">
            ${chosen.source && html`<b>Found in ${chosen.source}. </b>`}<span class="muted">Left out: ${listOf(chosen.leftOut)}. </span>
            <button type="button" class="link" onClick=${() => onText(chosen.token)}>Keep only the token</button>
          </p>`}
        <${Overlay} label="Token" value=${text} onChange=${onText} placeholder="Paste a token here: eyJhbGciOi…" data-search data-token>
          ${chosen ? html`
            <span class="muted">${text.slice(0, chosen.start)}</span>
            ${chosen.opaque ? html`<span class="part-claims">${text.slice(chosen.start, chosen.end)}</span>` : html`<${Coloured} text=${text.slice(chosen.start, chosen.end)} />`}
            <span class="muted">${text.slice(chosen.end)}</span>` : text.slice(0, maxText)}
        <//>
        ${token && html`<div class="row wide-only"><${Legend} token=${token} /><${CopyButton} kind="small" text=${token.compact}>Copy token<//></div>`}
      </div>
    <//>`;
}
