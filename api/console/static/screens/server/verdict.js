// Words the response of jwt/verify or jwt/decrypt as the workbench's verdict.
import { named, phrase } from "../../parts/phrase.js";
import { capital } from "../../parts/text.js";
import { timeOfDay } from "../../parts/time.js";
import { kindNotes } from "../tokens/judge.js";

export const sentence = (text) => capital(text) + ".";

export const undecided = (title, text = "") => ({ tone: "unknown", title, text, checks: [] });

/** `kind` is that of the token's jti, which counts only once the server has verified the signature. */
export function verdictOf({ data, at }, issuer, { kind, foreign }) {
  const first = data.checks.find((check) => check.result === "failed");
  const checks = data.checks.map((check) => {
    const name = capital(check.name.replace("_", " "));
    if (check.result === "passed") return { name: { Revoked: "Not revoked", "Single use": "Not used up" }[name] ?? name, state: "good" };
    if (check.result !== "failed") return { name, state: "unknown", text: check.name === "proof" ? "only a request has one" : "not checked" };
    return { name, state: "bad", text: `${check === first ? "" : sentence(check.message) + " "}The reason code is ${check.reason}.` };
  });
  const text = foreign ? phrase`Signet checked it by the rules of the foreign issuer ${named(issuer)} at ${timeOfDay(at)} UTC.`
    : phrase`The issuer ${named(issuer)} was asked at ${timeOfDay(at)} UTC.`;
  if (kind === "id" && hasPassed(data, "signature") && first?.name === "type") {
    const rest = checks.filter((check) => ["Form", "Signature", "Issuer", "Audience", "Time", "Key"].includes(check.name)); // the others are for access tokens
    const note = `${kindNotes.id} Signet does so with the reason code ${first.reason}.`;
    const [tone, title] = rest.some((check) => check.state === "bad") ? ["bad", "This is an ID token that its client must reject."] : ["unknown", "This is an ID token, not an access token."];
    return { tone, title, text, note, checks: rest };
  }
  const bound = data.token_type === "DPoP", note = bound || data.reason === "bad_proof" ? kindNotes.bound : undefined;
  if (!data.active) return { tone: "bad", title: `Rejected: ${first.message}.`, text, note, checks };
  const audience = hasPassed(data, "audience"), more = audience ? text : phrase`${text} Enter the audience that you expect, and ask again.`;
  if (bound) return { tone: "warn", title: "Active, but only with a proof of its key.", text: more, note, checks };
  return { tone: audience ? "good" : "warn", title: audience ? "Active: the server accepts this token." : "Active, but its audience was not checked.", text: more, checks };
}

export const hasPassed = (data, name) => data?.checks.some((check) => check.name === name && check.result === "passed");
