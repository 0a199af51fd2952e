// The claims and the header, in words or as JSON.
import { algorithms } from "../../jose/algorithms.js";
import { format } from "../../jose/json.js";
import { claimFault, headerFault, seconds } from "../../jose/token.js";
import { Section, Button, CopyButton, Segments, Tag } from "../../parts/controls.js";
import { html, useEffect, useState } from "../../parts/html.js";
import { Text, count } from "../../parts/text.js";
import { dateTime, relative } from "../../parts/time.js";
import { skew } from "./clock.js";
import { looksLikeMilliseconds, ownKeys } from "./judge.js";

const firstRows = 12, maxRows = 200;

const times = { exp: "Expires", nbf: "Valid from", iat: "Issued", auth_time: "The user logged in", updated_at: "Profile updated" };

const claimMeanings = {
  iss: "Issuer: who made the token",
  sub: "Subject: whom it is about",
  aud: "Audience: who may accept it",
  jti: "The token's unique ID",
  scope: "What it allows",
  scp: "What it allows",
  client_id: "The client that asked for it",
  azp: "The client that it was issued to",
  nonce: "Ties it to one login request",
  sid: "The login session",
  acr: "How strong the login was",
  amr: "How the user logged in",
  at_hash: "Hash of the access token",
  c_hash: "Hash of the authorization code",
  cnf: "The key that its holder must prove to have",
  act: "Who acts for the subject",
  roles: "The subject's roles",
  groups: "The subject's groups",
  name: "The subject's full name",
  email: "The subject's email address",
  email_verified: "Whether the issuer confirmed the address",
  preferred_username: "A user name, which may not be unique",
};

const untrusted = "Ignored, because a token must not supply its own key";
const headerMeanings = {
  alg: "Algorithm",
  kid: "Key ID: which of the issuer's keys",
  typ: "Type of token",
  cty: "Type of content",
  enc: "How the content is encrypted",
  epk: "The sender's ephemeral public key",
  x5t: "SHA-1 thumbprint of the certificate",
  "x5t#S256": "SHA-256 thumbprint of the certificate",
  jwk: `A public key. ${untrusted}`,
  x5c: `Certificates. ${untrusted}`,
  jku: `URL of a JWKS. ${untrusted}`,
  x5u: `URL of a certificate. ${untrusted}`,
};

const lookUp = (table, name) => Object.hasOwn(table, name) ? table[name] : undefined;

export function claimInWords(name, value) {
  const event = lookUp(times, name), at = seconds(value);
  if (!event || at === undefined) return lookUp(claimMeanings, name) ?? "";
  if (looksLikeMilliseconds(at)) return `Not a plausible time. As milliseconds: ${dateTime(at)} UTC`;
  const distance = relative(at * 1000, 2);
  return `${name === "exp" && distance.endsWith("ago") ? "Expired" : event} ${dateTime(at * 1000)} UTC, ${distance}`;
}

function headerInWords(name, value) {
  const params = name === "alg" && algorithms.get(value);
  if (params) return params.hash ? `${params.name}${params.crv ? ` on ${params.crv}` : ""} with ${params.hash}` : params.name ?? "Post-quantum signature (FIPS 204)";
  if (name === "typ" && typeof value === "string" && /^(application\/)?at\+jwt$/i.test(value)) return "OAuth access token (RFC 9068)";
  return lookUp(headerMeanings, name) ?? "";
}

// The time in which the token is valid, and now. The table says the same in words.
function Lifetime({ values, now }) {
  const start = seconds(values.nbf) ?? seconds(values.iat), end = seconds(values.exp);
  if (!(start < end)) return null;
  const from = Math.min(start, now), span = Math.max(end, now) - from, share = (length) => `${100 * length / span}%`;
  const near = (at) => ({ left: share(at - from), translate: "-" + share(at - from) }); // a label never leaves the box
  const clock = (at) => dateTime(at * 1000).replace(dateTime(now * 1000).slice(0, 11), "");
  return html`
    <div class="lifetime" aria-hidden="true">
      <p style=${near(now)}>now <b>${clock(now)}</b> UTC, by ${skew() ? "the node's" : "this browser's"} clock</p>
      <div><i style=${{ left: share(start - from), width: share(end - start) }} /><b style=${{ left: share(now - from) }} /></div>
      <p style=${near((start + end) / 2)}>valid from <b>${clock(start)}</b> until <b>${clock(end)}</b></p>
    </div>`;
}

function Members({ part, colour, explain, faultOf, failed, doubtful, limit }) {
  const rows = part.members.slice(0, limit).map(({ name, value, valueStart, end }) => {
    const twice = part.members.some((other) => other.name === name && other.end !== end);
    const fault = twice ? "This name occurs more than once." : faultOf(name, value);
    const plain = typeof value === "string" && !/^(|\s.*|.*\s|-?[\d.]+|true|false|null|["[{].*)$/s.test(value); // other strings need their quotes
    return html`
      <tr class=${fault || failed?.includes(name) ? "faulty" : doubtful?.includes(name) ? "doubtful" : ""}>
        <th scope="row" class="mono part-${colour}"><${Text} value=${name} fold=${80} /></th>
        <td class="mono"><${Text} value=${plain ? value : format(part.text.slice(valueStart, end))} /></td>
        <td><${Text} value=${fault || explain(name, value)} /></td>
      </tr>`;
  });
  return html`
    <table class="members">
      <colgroup><col /><col /><col /></colgroup>
      <thead class="unseen"><tr><th>Name</th><th>Value</th><th>Meaning</th></tr></thead>
      <tbody>${rows}</tbody>
    </table>
    ${limit === maxRows && part.members.length > maxRows && html`<p class="pad muted">The JSON view has ${count(part.members.length - maxRows, "more member")}.</p>`}`;
}

// On a narrow screen, a part with a `summary` shows only that until it is unfolded.
function Part({ title, part, example, summary, children, ...rest }) {
  const [unfolded, setUnfolded] = useState(false);
  const [view, setView] = useState("words");
  const [limit, setLimit] = useState(firstRows); // the verdict need not wait for rows far below it
  useEffect(() => setLimit(maxRows), []);
  const words = view === "words" && part.members.length > 0;
  const folded = summary && !unfolded;
  const tools = html`
    ${example && html`<${Tag} tone="accent">example<//>`}
    ${summary && html`
      <span class="narrow-only"><${Button} kind="small" aria-expanded=${unfolded} onClick=${() => setUnfolded(!unfolded)}>${unfolded ? "Fold" : summary}<//></span>`}
    <span class="row ${folded || example ? "wide-only" : ""}">
      <${Segments} label=${`View of the ${title.toLowerCase()}`} options=${{ words: "In words", json: "JSON" }} value=${view} onChange=${setView} />
      <${CopyButton} kind="small" text=${part.text} title="Copies the exact text">Copy<//>
    </span>`;
  return html`
    <${Section} title=${title} class=${folded ? "part folded" : "part"} tools=${tools}>
      ${words && html`<${Members} part=${part} limit=${limit} ...${rest} />${children}`}
      ${part.error && html`<p class="pad small muted">${part.text ? "This is not valid JSON. It decodes to:" : "This part is empty."}</p>`}
      ${(!words || part.error) && html`
        <pre class="pad part-${rest.colour}"><${Text} value=${part.error ? part.text : format(part.text, 2)} lines fold=${10000} /></pre>`}
    <//>`;
}

/** `failed` names the claims that fail a check. */
export const Decoded = ({ token: { header, claims, encrypted }, failed, anyClaims, example, now }) => html`
  <${Part} title="Header" part=${header} colour="header" explain=${headerInWords} faultOf=${(name, value) => headerFault(name, value, encrypted)}
    doubtful=${ownKeys(header)} example=${example} summary=${claims && algorithms.has(header.values.alg) && `${header.values.alg}, show all`} />
  ${claims && html`
    <${Part} title="Claims" part=${claims} colour="claims" explain=${claimInWords} faultOf=${anyClaims ? () => "" : claimFault} failed=${failed} example=${example}>
      <${Lifetime} values=${claims.values} now=${now} />
    <//>`}`;
