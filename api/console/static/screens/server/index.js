// The Tokens workbench "With the server".
import { parse, stringify } from "../../jose/json.js";
import { Action, Command, Problem, command, useRights } from "../../parts/actions.js";
import { list, path, request, useLoad } from "../../parts/api.js";
import { Box, CopyButton, Field, Segments, Tag } from "../../parts/controls.js";
import { html, useEffect, useLayoutEffect, useRef, useState } from "../../parts/html.js";
import { useCommands } from "../../parts/keyboard.js";
import { handOver } from "../../parts/storage.js";
import { Text } from "../../parts/text.js";
import { now, useNow } from "../../parts/time.js";
import { Workbench } from "../tokens/workbench.js";
import { History, leakVerdict, useHistory } from "./history.js";
import { Issue } from "./issue.js";
import { NameField, flags, nameIn, useIssuer } from "./names.js";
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
async function ask({ endpoint, token, audience, scope }, signal) {
  const { data, text } = await request("POST", endpoint, { body: { token, audience, scope, explain: true }, signal });
  return { data, text, at: now() };
}

function Panels({ token, header, claims, encrypted, params, whole, onVerdict, onIssued }) {
  const { issuer, setIssuer, names, hint, ready } = useIssuer(token, header, claims, params);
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
  const question = { endpoint: path`jwt/${verb}/${issuer}`, token, audience, scope };
  const [asked, setAsked] = useState({ round: 0 });
  const key = JSON.stringify(question), current = asked.key === key;
  const askNow = () => token && issuer && setAsked(({ round }) => ({ key, round: round + 1 }));
  useLayoutEffect(() => setAsked(({ round }) => ({ round })), [key]); // any change withdraws the verdict
  useLayoutEffect(() => void (whole && ready && askNow()), [token, ready, whole]);
  const { data: answer, error } = useLoad(current && ((signal) => ask(question, signal)), [asked], { once: true });
  useCommands([token && { label: `${label} with the server`, key: "v", run: askNow }]);

  const history = useHistory(issuer, token);
  const content = encrypted ? answer?.data.claims : claims;
  const outdated = useNow() > Math.max(answer?.data.claims?.exp * 1000, answer?.at + 5000); // the server accepts within a leeway
  const verdict = !token ? undefined
    : history.data?.origin === "never_issued" ? leakVerdict
    : error ? undecided("Not checked: the server gave no verdict.", sentence(error.message))
    : outdated ? undecided("This token has expired since the server accepted it.", `Press “${label}” to ask again.`)
    : answer ? verdictOf(answer, issuer)
    : current || !ready ? undecided("Asking the server…")
    : undecided("Not checked by the server.", issuer ? `Press “${label}” to ask it.` : `Name the token's issuer, and press “${label}”.`);
  useLayoutEffect(() => onVerdict({ token, verdict }), [token, JSON.stringify(verdict)]);

  return html`
    <div class="column" onInput=${() => setTyping(true)} onFocusOut=${() => setTyping(false)}>
      <${Box} title="Ask the server">
        <form class="pad stack" aria-busy=${current && !answer && !error} onSubmit=${(e) => (e.preventDefault(), askNow())}>
          <${NameField} label="Issuer" value=${issuer} onChange=${setIssuer} names=${names} hint=${hint} />
          ${token && html`
            <${Field} label="Expected audience" mono value=${audience} onChange=${setAudience} />
            <${Field} label="Required scopes" mono value=${scope} onChange=${setScope} />
            <div><${Action} type="submit" kind="primary" shortcut="v" aria-disabled=${!issuer} lacks=${lacks(`jwt/${verb}/${issuer}`, "update")}>${label}<//></div>
            <${Problem} error=${error} />
            ${issuer && html`<${Command} text=${command`signet jwt ${verb} ${issuer} token.jwt --explain ${flags({ aud: audience, scope })}`} />`}`}
        </form>
      <//>
      ${answer && encrypted && answer.data.active && html`<${Decrypted} text=${answer.text} />`}
      ${token && issuer && html`
        <${History} issuer=${issuer} history=${history} lacks=${lacks(`jwt/status/${issuer}`, "update", "sudo")} />
        <${Revoke} key=${token + issuer} issuer=${issuer} token=${!encrypted && token} claims=${content} lacks=${lacks(`jwt/revoke/${issuer}`, "update")}
          onRevoked=${() => (askNow(), history.data?.origin === "never_issued" || history.forget())} verified=${hasPassed(answer?.data, "signature")} />`}
      <${Issue} issuer=${issuer} profile=${profile} profiles=${profiles} onProfile=${setProfile} lacks=${lacks(`jwt/sign/${issuer}/${profile}`, "update")}
        onIssued=${(issued) => (setIssuer(issuer, issued), onIssued(issued))} />
    </div>`;
}

const pathsOf = ({ issuer, profile }) =>
  issuer ? [...["verify", "decrypt", "status", "revoke"].map((verb) => `jwt/${verb}/${issuer}`), ...profile ? [`jwt/sign/${issuer}/${profile}`] : []] : [];

// The claims come from the response's text, because JSON.parse would round large numbers.
function Decrypted({ text }) {
  const claims = stringify(parse(text).data.claims, 2);
  return html`
    <${Box} title="Decrypted claims" tools=${html`<${CopyButton} kind="small" text=${claims} />`}>
      <pre class="pad"><${Text} value=${claims} lines fold=${4000} /></pre>
    <//>`;
}
