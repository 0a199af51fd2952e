// Words the response of jwt/verify or jwt/decrypt as the workbench's verdict.
import { capital } from "../../parts/text.js";
import { timeOfDay } from "../../parts/time.js";

export const sentence = (text) => capital(text) + ".";

export const undecided = (title, text = "") => ({ tone: "unknown", title, text, checks: [] });

export function verdictOf({ data, at }, issuer) {
  const first = data.checks.find((check) => check.result === "failed");
  const checks = data.checks.map((check) => {
    const name = capital(check.name.replace("_", " "));
    if (check.result === "passed") return { name: { Revoked: "Not revoked", "Single use": "Not used up" }[name] ?? name, state: "good" };
    if (check.result !== "failed") return { name, state: "unknown", text: "not checked" };
    return { name, state: "bad", text: `${check === first ? "" : sentence(check.message) + " "}The reason code is ${check.reason}.` };
  });
  const text = `The issuer ${issuer} was asked at ${timeOfDay(at)} UTC.`;
  if (!data.active) return { tone: "bad", title: `Refused: ${first.message}.`, text, checks };
  if (hasPassed(data, "audience")) return { tone: "good", title: "Active: the server accepts this token.", text, checks };
  return { tone: "warn", title: "Active, but its audience was not checked.", text: `${text} Enter the audience that you expect, and ask again.`, checks };
}

export const hasPassed = (data, name) => data?.checks.some((check) => check.name === name && check.result === "passed");
