// The versions of an issuer's key or a transit key, and the changes that both have in common.
import { Action, ActionDialog } from "./actions.js";
import { request } from "./api.js";
import { Button, Field, Notice, Section, Tag } from "./controls.js";
import { html, useState } from "./html.js";
import { capital } from "./text.js";
import { WarningLines } from "./warnings.js";

const tones = { pending: "accent", active: "good", suspended: "warn", compromised: "bad" };
export const State = ({ state, limit }) => html`
  <${Tag} tone=${limit ? "warn" : tones[state]}>${capital(limit || state)}<//>`;

// A version that is destroyed keeps that state when it is marked as compromised. An issuer's version has the time.
const isMarked = (version) => version.state === "compromised" || !!(version.compromised || version.compromise_time);
export const canCompromise = (version) => !isMarked(version) && !version.lost;

export const StaysDestroyed = ({ version }) => html`
  Version ${version} stays destroyed. Signet records that its key has leaked.`;

/**
 * Holds the open dialog and the result of the last change. dialog(at, body, done) gives an ActionDialog
 * the properties that post the body, report `done` with the node's warnings, and call `reload`.
 */
export function useChange(reload) {
  const [open, setOpen] = useState();
  const [result, setResult] = useState();
  const dialog = (at, body, done) => ({
    act: () => request("POST", at, { body, ownWarnings: true }),
    onDone: ({ warnings }) => (setOpen(), setResult({ done, warnings }), reload()),
    onClose: () => setOpen(),
  });
  const notice = result && html`
    <${Notice} tone=${result.warnings ? "warn" : ""}>
      ${result.done}<${WarningLines} texts=${result.warnings} />
    <//>`;
  return { open, setOpen, dialog, notice, forget: () => setResult() };
}

export const Reason = (props) => html`
  <${Field} label="Reason" hint="Goes into the audit log. At most 256 bytes." ...${props} />`;
export const reasonFlag = (reason) => reason ? ["--reason", reason] : [];

const moves = { active: "Suspend", retired: "Suspend", suspended: "Re-enable" };

/** `columns` maps titles to functions that render a version's cell. */
export const Versions = ({ about, current, versions, total, columns, note, lacks, onMove }) => html`
  <${Section} title="Versions" about=${about} tools=${versions.length < total && `The newest ${versions.length}`}>
    <table class="cards">
      <thead>
        <tr><th>Version</th><th>Status</th>${Object.keys(columns).map((title) => html`<th>${title}</th>`)}<td /></tr>
      </thead>
      <tbody>
        ${versions.toReversed().map((v) => html`
          <tr key=${v.version}>
            <th scope="row">v${v.version}</th>
            <td>
              <${State} ...${v} />
              ${v.state === "destroyed" && isMarked(v) && html` <${State} state="compromised" />`}
              ${v.version === current && html` <${Tag} tone="plain">Current<//>`}
            </td>
            ${Object.entries(columns).map(([title, cell]) => html`<td data-label=${title}>${cell(v)}</td>`)}
            <td class="number">${moves[v.state] && onMove && !lacks && html`
              <${Button} kind="small quiet" aria-label="${moves[v.state]} version ${v.version}"
                onClick=${() => onMove(v)}>${moves[v.state]}…<//>`}</td>
          </tr>`)}
      </tbody>
    </table>
    ${note}
    ${lacks && html`<p class="pad"><${Action} lacks=${lacks}>Suspend or re-enable<//></p>`}
  <//>`;

/** Suspends a version, or re-enables it in one of the states `back`. `children` say what a suspension stops. */
export function StateDialog({ change, at, version: { version, state: from }, back, commandFor, children }) {
  const suspend = from !== "suspended";
  const [state, setState] = useState(suspend ? "suspended" : back[0]);
  const [reason, setReason] = useState("");
  return html`
    <${ActionDialog} title="${moves[from]} version ${version}" confirm=${moves[from]} danger=${suspend}
      command=${commandFor(state, reasonFlag(reason))}
      ...${change.dialog(at, { version, state, reason },
        `Version ${version} was ${suspend ? "suspended" : "re-enabled"}.`)}>
      <p>
        ${suspend ? html`${children} You can re-enable it later.`
          : `The version becomes ${state}, and everything that was made with it is accepted again.`}
      </p>
      ${!suspend && back.length > 1 && html`
        <${Field} label="State" options=${back} value=${state} onChange=${setState}
          hint="A version that was retired can only come back as retired." />`}
      <${Reason} value=${reason} onChange=${setReason} />
    <//>`;
}
