// The Tokens workbench "With the server".
import { base64url, utf8 } from "../../jose/bytes.js";
import { parse, stringify } from "../../jose/json.js";
import { kindOf } from "../../jose/token.js";
import { Action, Command, Problem, command, useRights } from "../../parts/actions.js";
import { list, path, request, useLoad } from "../../parts/api.js";
import { Section, CopyButton, Field, Segments, Tag } from "../../parts/controls.js";
import { html, useEffect, useLayoutEffect, useRef, useState } from "../../parts/html.js";
import { useCommands } from "../../parts/keyboard.js";
import { handOver } from "../../parts/storage.js";
import { Text } from "../../parts/text.js";
import { now, useNow } from "../../parts/time.js";
import { Grants } from "../issuers/grants.js";
import { Workbench } from "../tokens/workbench.js";
import { History, leakVerdict, useHistory } from "./history.js";
import { Issue } from "./issue.js";
import { NameField, flags, nameIn, useIssuer } from "./names.js";
import { useOutboundVerdict } from "./outbound.js";
import { Revoke } from "./revoke.js";
import { hasPassed, sentence, undecided, verdictOf } from "./verdict.js";

export default function Server({ params, handedOver }) {
  // Each request is an audit record, so only a token that arrives whole is sent without a click.
  const [input, setInput] = useState({ text: handedOver.text, whole: true });
  const [judged, setJudged] = useState({});
  const pasting = useRef(false);
  useEffect(() => {
    handedOver.text = "";
    const onPaste = () => (pasting.current = true, setTimeout(() => pasting.current = false));
    addEventListener("paste", onPaste, true);
    return () => removeEventListener("paste", onPaste, true);
  }, []);

  const tools = (token) => html`
    <${Segments} label="Where tokens are checked" options=${{ page: "On this page only", server: "With the server" }} value="server"
      onChange=${(mode) => mode === "page" && (token && handOver(token), location.assign("tokens"))} />
    <${Tag} tone="accent">A pasted token is sent to this node<//>`;
  const side = (found) => html`
    <${Panels} ...${found} params=${params} whole=${input.whole} onVerdict=${setJudged} onIssued=${(text) => setInput({ text, whole: true })} />`;
  const verdict = (local) => judged.token === local.token ? judged.verdict : undefined;
  const onText = (text) => setInput({ text, whole: pasting.current });
  return html`<${Workbench} text=${input.text} onText=${onText} headingTools=${tools} verdict=${verdict} side=${side} />`;
}

// The request never has single_use, so looking at a token does not use it up.
// allow_bound leaves the proof of a bound token to the caller. Older nodes refuse the member, so it is sent only where it may matter.
async function ask(question, signal) {
  const { endpoint, token, audience, scope, mayBeBound } = question;
  const { data, text } = await request("POST", endpoint, { body: { token, audience, scope, explain: true, allow_bound: mayBeBound || undefined }, signal });
  return data.reason === "bad_proof" && !mayBeBound ? ask({ ...question, mayBeBound: true }, signal) : { data, text, at: now() };
}

// The header and claims of an opaque token, from the response's text, because JSON.parse would round large numbers.
function opened(text) {
  const { header, claims } = parse(text).data;
  return [header, claims].map((part) => base64url(utf8(stringify(part))) + ".").join("");
}

function Panels({ token, header, claims, encrypted, opaque, params, whole, onVerdict, onIssued }) {
  const { issuer, setIssuer, names, foreignNames, hint, ready, own, foreign } = useIssuer({ token, header, claims, opaque }, params);
  const [audience, setAudience] = useState(params.get("audience") ?? "");
  const [scope, setScope] = useState("");
  const [typedProfile, setProfile] = useState();
  useEffect(() => setProfile(nameIn(params, "profile")), [params.get("profile")]);

  // Rights and profiles are not loaded for a name that is still being typed.
  const [typing, setTyping] = useState(false);
  const settled = useRef({});
  if (!typing) settled.current.issuer = issuer;
  const listed = names.includes(settled.current.issuer) && settled.current.issuer;
  const profiles = useLoad(listed && ((signal) => list(path`jwt/issuers/${listed}/profiles`, {}, signal)), [listed], { once: true }).data?.keys ?? [];
  const profile = typedProfile ?? profiles[0] ?? "";
  if (!typing) settled.current.profile = profile;
  const lacks = useRights(ready ? pathsOf(settled.current) : []);

  const verb = encrypted ? "decrypt" : "verify", label = encrypted ? "Decrypt and verify" : "Verify";
  const question = { endpoint: path`jwt/${verb}/${issuer}`, token, audience, scope, mayBeBound: opaque || kindOf(claims) === "bound" };
  const [asked, setAsked] = useState({ round: 0 });
  const key = JSON.stringify(question), current = asked.key === key;
  const askable = token && !own?.outbound;
  const askNow = () => askable && issuer && setAsked(({ round }) => ({ key, round: round + 1 }));
  useLayoutEffect(() => setAsked(({ round }) => ({ round })), [key]); // any change withdraws the verdict
  useLayoutEffect(() => void (whole && ready && askNow()), [token, ready, whole]);
  const { data: answer, error } = useLoad(current && ((signal) => ask(question, signal)), [asked], { once: true });
  useCommands([askable && { label: `${label} with the server`, key: "v", run: askNow }]);

  const history = useHistory(issuer, token);
  const content = encrypted || opaque ? answer?.data.claims : claims, kind = foreign ? undefined : kindOf(content);
  const time = useNow(), forPartner = useOutboundVerdict(own, !opaque && token, audience, time);
  const outdated = time > Math.max(answer?.data.claims?.exp * 1000, answer?.at + 5000); // the server accepts within a leeway
  const verdict = !token ? undefined
    : own?.outbound ? { ...forPartner ?? undecided("Not checked: an outbound issuer makes no opaque tokens.", "Name the token's issuer."), anyClaims: true }
    : history.data?.origin === "never_issued" ? leakVerdict
    : error ? undecided("Not checked: the server gave no result.", sentence(error.message))
    : outdated ? undecided("This token has expired since the server accepted it.", `Press “${label}” to ask again.`)
    : answer ? { ...verdictOf(answer, issuer, { kind, foreign }), opened: opaque && answer.data.active && opened(answer.text) }
    : current || !ready ? undecided("Asking the server…")
    : undecided(opaque ? "This opaque token is not opened yet." : "Not checked by the server.", issuer ? `Press “${label}” to ask it.` : `Name the token's issuer, and press “${label}”.`);
  useLayoutEffect(() => onVerdict({ token, verdict }), [token, JSON.stringify(verdict)]);
  const bound = answer?.data.token_type === "DPoP" ? ["--allow-bound"] : [], verified = hasPassed(answer?.data, "signature");
  const signed = useRef({}); // outlives the verdict, which is withdrawn whenever the server is asked again
  if (verified && typeof content?.sub === "string") signed.current = { token, issuer, sub: content.sub };
  const user = signed.current.token === token && signed.current.issuer === issuer && signed.current.sub;
  const revoked = () => (askNow(), history.data?.origin === "never_issued" || history.forget());
  const [revocations, setRevocations] = useState(0); // each makes a list of logins out of date

  return html`
    <div class="column" onInput=${() => setTyping(true)} onFocusOut=${() => setTyping(false)}>
      <${Section} title="Ask the server">
        <form class="pad stack" aria-busy=${current && !answer && !error} onSubmit=${(e) => (e.preventDefault(), askNow())}>
          <${NameField} label="Issuer" value=${issuer} onChange=${setIssuer} names=${[...names, ...foreignNames]} hint=${hint} />
          ${token && html`<${Field} label="Expected audience" mono value=${audience} onChange=${setAudience} />`}
          ${askable && html`
            <${Field} label="Required scopes" mono value=${scope} onChange=${setScope} />
            <div><${Action} type="submit" kind="primary" shortcut="v" aria-disabled=${!issuer} lacks=${lacks(`jwt/${verb}/${issuer}`, "update")}>${label}<//></div>
            <${Problem} error=${error} />
            ${issuer && html`<${Command} text=${command`signet jwt ${verb} ${issuer} token.jwt --explain ${[...bound, ...flags({ aud: audience, scope })]}`} />`}`}
        </form>
      <//>
      ${answer && encrypted && answer.data.active && html`<${Decrypted} text=${answer.text} />`}
      ${answer?.data.subject && html`<${Identity} ...${answer.data} />`}
      ${askable && issuer && html`
        ${!foreign && html`<${History} issuer=${issuer} history=${history} lacks=${lacks(`jwt/status/${issuer}`, "update", "sudo")} />`}
        <${Revoke} key=${token + issuer} issuer=${issuer} token=${!encrypted && token} claims=${content} kind=${kind} foreign=${foreign}
          lacks=${lacks(`jwt/revoke/${issuer}`, "update")} onRevoked=${() => (revoked(), setRevocations(revocations + 1))} verified=${verified} />
        ${!foreign && user && html`<${Grants} key=${issuer + user + revocations} issuer=${issuer} subject=${user} lacks=${lacks} onEnded=${revoked} />`}`}
      ${!foreign && html`
        <${Issue} issuer=${issuer} profile=${profile} profiles=${profiles} onProfile=${setProfile} lacks=${lacks(`jwt/sign/${issuer}/${profile}`, "update")}
          wanted=${params.has("issue") && (params.has("profile") || profiles.length === 1)}
          onIssued=${(issued) => (setIssuer(issuer, issued), onIssued(issued))} />`}
    </div>`;
}

const pathsOf = ({ issuer, profile }) =>
  issuer ? [...["verify", "decrypt", "status", "revoke", "grants"].map((verb) => `jwt/${verb}/${issuer}`), ...profile ? [`jwt/sign/${issuer}/${profile}`] : []] : [];

const Identity = ({ subject, client_id }) => html`
  <${Section} title="Identity in Signet">
    <dl class="facts pad">
      <dt>Subject</dt><dd><code><${Text} value=${subject} /></code></dd>
      ${client_id && html`<dt>Client</dt><dd><code><${Text} value=${client_id} /></code></dd>`}
    </dl>
  <//>`;

// The claims come from the response's text, because JSON.parse would round large numbers.
function Decrypted({ text }) {
  const claims = stringify(parse(text).data.claims, 2);
  return html`
    <${Section} title="Decrypted claims" tools=${html`<${CopyButton} kind="small" text=${claims} />`}>
      <pre class="pad"><${Text} value=${claims} lines fold=${4000} /></pre>
    <//>`;
}
