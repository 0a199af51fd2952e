// The verdict on a token of an outbound issuer. The server verifies none, so the page checks it with the issuer's public keys.
import { decode } from "../../jose/token.js";
import { verify } from "../../jose/verify.js";
import { get, path, useLoad } from "../../parts/api.js";
import { named, phrase } from "../../parts/phrase.js";
import { judge } from "../tokens/judge.js";
import { sentence, undecided } from "./verdict.js";

const mostKeys = 5; // each is a request, and a token need not have a kid

async function signatureOf(token, { name, versions }, signal) {
  const usable = versions.filter((v) => v.state !== "destroyed"), named = usable.filter((v) => v.kid === token.header.values.kid);
  let result = { state: "unknown", text: "The issuer has no public key." };
  for (const { version, state } of (named.length ? named : usable).slice(-mostKeys).reverse()) {
    const { jwk } = await get(path`jwt/issuers/${name}/versions/${version}`, {}, signal);
    if (!jwk) continue;
    result = await verify(token, { key: JSON.stringify({ ...jwk, kid: undefined }) }); // the kid may have changed since
    if (result.state === "good" || result.state === "warn") return { ...result, version, compromised: state === "compromised" };
  }
  return result.state === "bad" ? { state: "bad", text: `No key of ${name} that was tried matches. Outbound issuers may share an iss, so it may be another's.` } : result;
}

/** Returns nothing unless `issuer`, as the API describes it, is outbound. `now` is in milliseconds. */
export function useOutboundVerdict(issuer, compact, audience, now) {
  const applies = issuer?.outbound && compact;
  const { data, error } = useLoad(applies && ((signal) => signatureOf(decode(compact), issuer, signal)), [issuer?.name, compact], { once: true });
  if (!applies) return;
  const note = phrase`${named(issuer.name)} is an outbound issuer: Signet signs its tokens, but neither accepts nor revokes them. The checks are this page's own.`;
  if (!data && !error) return undecided("Checking the signature…");
  if (error || data.state === "unknown") return { ...undecided("Not checked: only the partner accepts this issuer's tokens.", error ? sentence(error.message) : data.text), note };
  const token = decode(compact);
  token.claimFaults = [token.claims?.fault].filter(Boolean); // the partner dictates the claims, such as scopes with spaces
  const local = judge(token, data.compromised ? { state: "bad", text: `Version ${data.version} signed it, and is compromised.` } : data, { audience }, now / 1000);
  const checks = local.checks.filter((check) => !["Issuer", "Revoked"].includes(check.name));
  if (local.tone === "bad") return { ...local, ...data.compromised && { title: "Invalid: its key is compromised." }, note, checks };
  return { tone: "unknown", title: "This token is for a partner, who decides whether to accept it.", text: `Version ${data.version} signed it.`, note, checks };
}
