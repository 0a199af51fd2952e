// Edits and signs a copy of a token, or a new token. What was pasted never changes here.
import { isSymmetric, supported } from "../../jose/algorithms.js";
import { quote, read, withMember } from "../../jose/json.js";
import { Section, Button, CopyButton, Field, Segments, Tag, copy } from "../../parts/controls.js";
import { html, useLayoutEffect, useMemo, useRef, useState } from "../../parts/html.js";
import { useCommands } from "../../parts/keyboard.js";
import { Text, count } from "../../parts/text.js";
import { claimInWords } from "./decoded.js";
import { changes, faults, inSeconds, signDraft } from "./draft.js";
import { Coloured, Overlay } from "./input.js";
import { useResult } from "./result.js";
import { Banner, Sentence } from "./verdict.js";

function JSONEditor({ title, text, changed, onChange, tools }) {
  const marked = changed.filter((change) => change.end);
  const pieces = marked.map(({ start, end }, i) => html`${text.slice(marked[i - 1]?.end ?? 0, start)}<mark>${text.slice(start, end)}</mark>`);
  return html`
    <${Section} title=${title} tools=${tools}>
      <div class="pad stack">
        <${Overlay} label=${`${title} as JSON`} value=${text} onChange=${onChange} maxlength="200000">${pieces}${text.slice(marked.at(-1)?.end ?? 0)}<//>
        ${changed.length > 0 && html`
          <ul class="small">
            ${changed.slice(0, 20).map(({ name, value, was, end }) => html`
              <li>
                <code><${Text} value=${name} fold=${80} /></code>${" "}
                <${Text} value=${was === undefined ? "is new" : `${end ? "was" : "is removed, and was"} ${quote(was)}`} />
                ${typeof value === "number" && html` <span class="muted">${claimInWords(name, value)}</span>`}
              </li>`)}
          </ul>`}
      </div>
    <//>`;
}

function Signer({ alg, onAlg, own, onOwn, verifier }) {
  const symmetric = isSymmetric(alg), known = supported.includes(alg);
  const field = (name) => ({ value: own[name], onChange: (value) => onOwn({ ...own, [name]: value }) });
  const shown = verifier?.secret ?? verifier?.pem;
  return html`
    <${Section} title="Signing key">
      <div class="pad stack">
        <${Field} label="Algorithm" options=${known ? supported : [["", "Choose one"], ...supported]} value=${known ? alg : ""} onChange=${onAlg} />
        <${Segments} label="Whose key" options=${{ page: "Throw-away key", user: "My own key" }} ...${field("whose")} />
        ${own.whose === "page" ? shown && html`<h3>${symmetric ? "Its secret, as text" : "Its public key"}</h3><pre class="command">${shown}</pre>`
          : symmetric ? html`
            <${Field} label="Your secret" rows="3" mono ...${field("secret")} />
            <${Field} label="Encoding of the secret" options=${["text", ["base64", "base64 or base64url"], "hex"]} ...${field("encoding")} />`
          : html`<${Field} label="Your private key" rows="8" mono hint="PEM or JWK. It is neither sent nor stored." ...${field("key")} />`}
        ${shown && html`
          <div class="row">
            <${CopyButton} kind="small" text=${shown}>${symmetric ? "Copy secret" : "Copy public key"}<//>
            ${verifier.jwks && html`<${CopyButton} kind="small" text=${verifier.jwks}>Copy as JWKS<//>`}
          </div>`}
      </div>
    <//>`;
}

function headline(result, own, fault) {
  if (result?.error) return ["Not signed.", result.error.message];
  if (fault) return [`Broken on purpose: ${faults[fault].what}.`, "A verifier must reject this token, even if it trusts the key."];
  if (result && !result.verifier) return ["This token has no signature.", "Its alg is none, which a verifier must reject."];
  if (own) return ["Signed with your own key.", "Every verifier that trusts this key may accept the token, so treat it as a credential."];
  return ["Signed with a throw-away key: no real verifier accepts it.", "The key is gone when you leave this page. Give it to a test server to verify the token."];
}

/** `start` is the first draft. `original` is the verdict on what was pasted, if this is a copy. */
export function Editor({ start, draft, onDraft, original, onBack, onInspect }) {
  const [own, setOwn] = useState({ whose: "page", secret: "", encoding: "text", key: "" });
  const [fault, setFault] = useState();
  const alg = read(draft.header).value?.alg;
  const key = own.whose === "user" && { text: isSymmetric(alg) ? own.secret : own.key, encoding: own.encoding };
  const result = useResult(() => signDraft(draft, key, fault), [draft, own, fault]), token = result?.token;
  const changed = useMemo(() => ({ header: changes(start.header, draft.header), claims: changes(start.claims, draft.claims) }), [draft]);
  const part = (name) => ({ text: draft[name], changed: original ? changed[name] : [], onChange: (text) => onDraft({ ...draft, [name]: text }) });
  const renew = () => {
    const present = read(draft.claims).value ?? {}, times = [["iat", 0], ["nbf", 0], ["exp", 3600]].filter(([name]) => name === "exp" || present[name]);
    part("claims").onChange(times.reduce((text, [name, offset]) => withMember(text, name, inSeconds(offset)), draft.claims));
  };
  const editors = useRef(), settled = useRef();
  settled.current = result ?? settled.current; // the key's panel does not flicker while the next token is signed
  useLayoutEffect(() => editors.current.lastElementChild.querySelector("textarea").focus({ preventScroll: true }), []);
  useCommands([{ label: "Leave the editor", key: "Escape", run: onBack }, token && { label: "Copy the signed token", key: "c", run: () => copy(token) }]);

  const [title, text] = headline(result, key, fault);
  const tools = html`
    <${Button} disabled=${!token} onClick=${() => onInspect(result, !key)}>Inspect it<//>
    <${CopyButton} kind="primary" shortcut="c" disabled=${!token} text=${token}>Copy token<//>`;
  return html`
    <${Banner} tone=${result?.error ? "bad" : "draft"} icon=${result?.error ? "bad" : "issuers"} title=${title} tools=${tools}>
      <p role="status"><${Sentence} text=${text} /></p>
    <//>
    <div class="workbench">
      <div class="column">
        <${Section} title=${original ? "What you pasted" : "A new token"} tools=${html`<${Button} kind="small" shortcut="Esc" onClick=${onBack}>Back<//>`}>
          <div class="pad stack">
            ${original ? html`
              <p class="mono muted"><${Text} value=${original.token} fold=${80} /></p>
              <p class="small ${original.tone}"><b><${Sentence} text=${original.title} /></b></p>` : html`<p>It is signed again whenever you change it.</p>`}
          </div>
        <//>
        <${Section} title=${original ? "Your copy" : "Your token"}
          tools=${original && html`<${Tag} tone="accent">${count(changed.header.length + changed.claims.length, "change")}<//>`}>
          <p class="pad mono signed" aria-busy=${!result}>${token ? html`<${Coloured} text=${token} />` : result ? "None yet." : "Signing…"}</p>
        <//>
      </div>
      <div class="column" ref=${editors}>
        <${JSONEditor} title="Header" ...${part("header")} />
        <${JSONEditor} title="Claims" ...${part("claims")} tools=${html`<${Button} kind="small" onClick=${renew}>Make it valid for an hour<//>`} />
      </div>
      <div class="column">
        <${Signer} alg=${alg} onAlg=${(value) => part("header").onChange(withMember(draft.header, "alg", value))}
          own=${own} onOwn=${setOwn} verifier=${settled.current?.verifier} />
        <${Section} title="Break it on purpose">
          <div class="pad stack">
            <p>See what your verifier says to a token that it must reject.</p>
            <div class="row">
              ${Object.entries(faults).map(([name, { label }]) => html`
                <${Button} kind=${name === fault ? "small primary" : "small"} aria-pressed=${name === fault}
                  onClick=${() => setFault(name === fault ? undefined : name)}>${label}<//>`)}
            </div>
          </div>
        <//>
      </div>
    </div>`;
}
