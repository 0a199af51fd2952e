// The Tokens screen of both documents. It sends no request.
import { isSymmetric } from "../../jose/algorithms.js";
import { findTokens } from "../../jose/find.js";
import { isObject } from "../../jose/json.js";
import { looksLikeKey, publicHalf } from "../../jose/keys.js";
import { decode, untimely } from "../../jose/token.js";
import { verify, withoutKey } from "../../jose/verify.js";
import { Section, Button, Notice } from "../../parts/controls.js";
import { Heading } from "../../parts/frame.js";
import { html, useEffect, useLayoutEffect, useMemo, useRef, useState } from "../../parts/html.js";
import { isTyping, useCommands } from "../../parts/keyboard.js";
import { useNow } from "../../parts/time.js";
import { Clock } from "./clock.js";
import { Decoded } from "./decoded.js";
import { draftOf, example, newDraft, placeholder, sample } from "./draft.js";
import { Editor } from "./editor.js";
import { TokenPanel } from "./input.js";
import { cautionOf, judge, judgeOpaque, noToken } from "./judge.js";
import { KeyPanel, ServerPanel } from "./keypanel.js";
import { useResult } from "./result.js";
import { Verdict } from "./verdict.js";
import { warmUp } from "./warmup.js";

const blank = { secret: "", key: "", issuer: "", audience: "" };
let warm; // once for each document

// Calls replace(text, warning) with the public key, if the text holds a private key.
function usePublicHalf(text, replace) {
  useLayoutEffect(() => {
    let current = true;
    if (text) {
      publicHalf(text).then((half) => current && half && replace(half.text, half.text
        ? "That was a private key. Only its public key is kept here, and nothing was sent. It may still be on your clipboard."
        : `That was a private key, so it was removed. ${half.fault}`));
    }
    return () => void (current = false);
  }, [text]);
}

// Holds the key and the expectations. Those of a sample go away with it, or the next token would fail for no reason of its own.
function useGiven(token) {
  const [held, setGiven] = useState(blank);
  const [choice, setChoice] = useState({});
  const given = !held.sample || held.sample.split(".").some((segment, i) => i > 0 && segment === token?.segments[i]) ? held : blank;
  const symmetric = isSymmetric(token?.header.values.alg);
  const kind = choice.symmetric === symmetric ? choice.kind : symmetric ? "secret" : "key";
  const [reduced, setReduced] = useState({});
  usePublicHalf(given.key, (key, warning) => (setGiven((old) => ({ ...old, key })), setReduced({ key, warning })));
  return {
    given, kind, warning: kind !== "secret" && reduced.key === given.key && reduced.warning,
    onKind: (kind) => setChoice({ kind, symmetric }),
    onChange: (fields) => setGiven({ ...given, ...fields, sample: "key" in fields || "secret" in fields ? undefined : given.sample }),
    replace: (fields) => (setGiven({ ...blank, ...fields }), setChoice({})),
  };
}

// Takes what is pasted outside of fields, and a whole token that is pasted into the token's field.
function usePaste(take) {
  useLayoutEffect(() => {
    const listen = (e) => {
      const text = e.clipboardData.getData("text/plain");
      const mine = isTyping(e.target) ? "token" in e.target.dataset && findTokens(text).some((one) => one.complete) : text.trim();
      if (mine && !document.querySelector("dialog[open]")) e.preventDefault(), take(text.replace(/\r\n?/g, "\n")); // as a textarea would
    };
    addEventListener("paste", listen);
    return () => removeEventListener("paste", listen);
  });
}

const Side = ({ render, token, chosen }) => render({
  token: chosen?.token ?? "",
  opaque: !!chosen?.opaque,
  header: isObject(token?.header.value) ? token.header.value : undefined,
  claims: isObject(token?.claims?.value) ? token.claims.value : undefined,
  encrypted: !!token?.encrypted,
});

const Closed = () => html`
  <${Section} title="Claims">
    <p class="pad">An opaque token is a signed JWT that Signet has encrypted. The server shows its claims while it is active.</p>
  <//>`;

/**
 * Shows the heading and everything below it, for the `text` that the parent holds.
 *
 * `headingTools` go beside the title; a function gets the chosen token and the expected audience. `verdict(local)` may return a
 * replacement for the page's own verdict, which has the chosen token as `token`. Its `opened` is the
 * content of an opaque token, as a compact JWT, and `anyClaims` lifts Signet's rules for claims. `side({ token, header, claims, encrypted, opaque })`
 * replaces the right column; without it, `onServer(token, audience)` leads to the server.
 */
export function Workbench({ text, onText, headingTools, verdict, side, onServer }) {
  const now = useNow() / 1000;
  const [preferred, setPreferred] = useState();
  const found = useMemo(() => findTokens(text), [text]);
  const chosen = found.find((one) => one.token === preferred) ?? found.find((one) => one.name === "access_token") ?? found[0];
  const compact = chosen?.token ?? "";
  const token = useMemo(() => compact && !chosen.opaque ? decode(compact) : undefined, [compact]);
  useEffect(() => void (text || (warm ??= warmUp())), []);

  const keys = useGiven(token), given = side ? blank : keys.given;
  const key = keys.kind === "secret" ? { secret: given.secret } : { key: given.key };
  const verified = useResult(() => token && verify(token, key), [token, key.secret, key.key]);
  const signature = token && (withoutKey(token) ?? (verified?.state ? verified : { state: "unknown", text: "Checking the signature…" }));
  const local = token ? judge(token, signature, given, now) : chosen ? judgeOpaque(compact) : noToken(text);
  const shown = verdict?.(local) ?? local;

  // A draft outlives the editor, so that Esc loses no work, but belongs to one token.
  const [work, setWork] = useState();
  const mine = work?.of === compact, editing = mine && work.open;
  const edit = () => {
    const start = token?.claims ? draftOf(token) : newDraft("HS256");
    setWork({ ...mine ? work : { of: compact, start, draft: start }, open: true });
  };
  const close = () => {
    if (editing) document.querySelector("main").focus();
    setWork(work && { ...work, open: false });
  };

  const latest = useRef(); // the sample that is being signed; any other input overtakes it
  const setText = (text) => ((latest.current = undefined), close(), onText(text));
  const inspect = ({ token, verifier }, throwAway, expected) => {
    keys.replace({ ...expected, secret: verifier?.secret ?? "", key: verifier?.jwks ?? "", sample: throwAway && token });
    setText(token);
  };
  const showSample = async (alg) => {
    const signing = latest.current = sample(alg), signed = await signing;
    if (latest.current === signing) inspect(signed, true, example);
  };
  usePaste((pasted) => {
    if (side || !looksLikeKey(pasted) || findTokens(pasted).some((one) => one.complete)) return setText(pasted);
    keys.onKind("key");
    keys.onChange({ key: pasted });
  });
  const [reduced, setReduced] = useState({});
  usePublicHalf(!chosen && looksLikeKey(text) && text, (text, warning) => (setText(text), setReduced({ text, warning })));
  const editLabel = token?.claims ? "Make a copy to edit" : "Write a new token";
  useCommands(editing ? [] : [{ label: editLabel, key: "e", run: edit }, { label: "Show a sample token", run: () => showSample("ES256") }]);

  const claims = token?.claims?.values;
  const failed = claims && local.checks.map(({ name, state }) => state === "bad" && { Issuer: "iss", Audience: "aud", Time: untimely(claims, now) }[name]);
  // The table is most of the page. It need not be rendered again for the signature's result or a typed key.
  const empty = !text.trim(), explained = useMemo(() => empty && decode(placeholder()), [empty, Math.floor(now / 1800)]); // it never expires on screen
  const readable = useMemo(() => shown.opened ? decode(shown.opened) : token ?? explained, [token, shown.opened, explained]);
  const decoded = useMemo(() => readable && html`<${Decoded} token=${readable} failed=${failed} anyClaims=${shown.anyClaims} example=${empty} now=${now} />`,
    [readable, String(failed), shown.anyClaims, Math.floor(now)]);
  return html`
    <${Heading} title="JWT debugger">
      ${typeof headingTools === "function" ? headingTools(compact, given.audience) : headingTools}
    <//>
    <${Clock} />
    ${editing ? html`
      <${Editor} start=${work.start} draft=${work.draft} onDraft=${(draft) => setWork({ ...work, draft })}
        original=${claims && { ...shown, token: compact }} onBack=${close} onInspect=${inspect} />` : html`
      <${Verdict} ...${shown} caution=${token && cautionOf(token)} />
      ${reduced.text === text && html`<${Notice} tone="warn">${reduced.warning}<//>`}
      <div class="workbench reading" aria-busy=${!!token && !verified}>
        <div class="column">
          <${TokenPanel} text=${text} onText=${setText} found=${found} chosen=${chosen} onChoose=${setPreferred} token=${token}
            onSample=${() => showSample("ES256")} />
          ${decoded || chosen && html`<${Closed} />`}
        </div>
        <div class="column">
          ${side ? html`<${Side} render=${side} token=${token} chosen=${chosen} />` : html`
            ${!chosen?.opaque && html`<${KeyPanel} ...${keys} signature=${signature} claims=${claims} />`}
            <${ServerPanel} token=${token} onServer=${() => onServer(compact, given.audience)} />`}
          <${Section} title=${claims ? "Edit and sign a copy" : "Make a token"}>
            <div class="pad stack">
              <p class="wide-only">Edit header and claims, and sign with any algorithm, by a throw-away key or your own.${claims && " What you pasted stays as it is."}</p>
              <p><${Button} shortcut="e" onClick=${edit}>${editLabel}<//></p>
            </div>
          <//>
        </div>
      </div>`}`;
}
