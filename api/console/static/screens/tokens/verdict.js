// The banner at the top of the screen.
import { CopyButton, copy } from "../../parts/controls.js";
import { html } from "../../parts/html.js";
import { Icon } from "../../parts/icon.js";
import { useCommands } from "../../parts/keyboard.js";
import { Phrase } from "../../parts/phrase.js";
import { visible } from "../../parts/text.js";

const states = { good: "passed", bad: "failed", warn: "warning", unknown: "unknown" };

export const Sentence = ({ text }) => html`<${Phrase} value=${text} fold=${700} />`;

export const Banner = ({ tone, icon = tone, title, tools, children }) => html`
  <section class="verdict tone-${tone}">
    <span class="sign"><${Icon} name=${icon} size="18" weight="2.6" /></span>
    <div><h2><${Sentence} text=${title} /></h2>${children}</div>
    <div class="row">${tools}</div>
  </section>`;

// Screen readers are told the checks, because the title may change every second.
export function Verdict({ tone, title, text, note, caution, checks = [] }) {
  const isFault = (check) => check.state === "bad" || check.state === "warn";
  const lines = checks.map((check) => `${check.name}: ${states[check.state]}${check.text ? ` (${check.text})` : ""}`);
  const report = [title, caution, note, text, ...lines].filter(Boolean).map(String).map(visible).join("\n");
  useCommands([checks.length && { label: "Copy the result", key: "y", run: () => copy(report) }]);
  return html`
    <${Banner} tone=${tone} title=${title} tools=${checks.length > 0 && html`<${CopyButton} text=${report} shortcut="y">Copy as text<//>`}>
      ${checks.filter((check) => isFault(check) && check.text && check.text !== text).map((check) => html`
        <p><b>${check.name}:</b> <${Sentence} text=${check.text} /></p>`)}
      ${caution && html`<p><b>Its own key:</b> ${caution}</p>`}
      ${note && html`<p><${Sentence} text=${note} /></p>`}
      <p><${Sentence} text=${text} /></p>
      ${checks.length > 0 && html`
        <ul class="checks">
          ${checks.map((check) => html`
            <li class=${check.state === "unknown" ? "muted" : check.state} data-check=${check.name} data-state=${check.state}>
              <${Icon} name=${check.state} />
              <span>
                ${check.name}<span class="unseen"> ${states[check.state]}</span>
                ${check.state === "unknown" && check.text && html`<span class="wide-only">: <${Sentence} text=${check.text} /></span>`}
              </span>
            </li>`)}
        </ul>`}
      <p class="unseen" role="status">${checks.map((check) => `${check.name} ${states[check.state]}`).join(", ")}</p>
    <//>`;
}
