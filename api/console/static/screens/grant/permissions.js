// What can be granted on a target, which is { mount, key, info } or { issuer, profile }. `info` may be unknown.
import * as kinds from "../../parts/kinds.js";
import { capital } from "../../parts/text.js";
import { operationsOf } from "../keys/test.js";

const update = (...paths) => paths.map((at) => [at, ["update"]]);

// Some clients, such as cosign, put the hash algorithm into the path.
const withHashes = (at) => update(at, at + "/*");

/** Returns the permissions that fit a target. Each is { id, label, words, rules }. */
export function permissionsOf({ mount, key, info, issuer, profile }) {
  const one = (id, words, rules, label = capital(id)) => ({ id, label, words, rules });
  if (issuer) {
    return [
      one("issue", "issue tokens with", update(`jwt/sign/${issuer}/${profile}`)),
      one("verify", "verify all tokens of the issuer of", update(`jwt/verify/${issuer}`)),
    ];
  }
  const at = (verb) => `${mount}/${verb}/${key}`, possible = info && operationsOf(info);
  // A signer may always ask for approval, so that it keeps working if the key gets a rule later.
  // Only the people whom the rule names can approve.
  const approvals = at("keys") + "/approvals";
  const requests = [[approvals, ["read", "update"]], [approvals + "/*", ["read", "update"]]];
  const uses = [
    one("sign", "sign with", [...withHashes(at("sign")), ...requests]),
    one("hmac", "compute HMACs with", withHashes(at("hmac")), "HMAC"),
    one("verify", "verify with", withHashes(at("verify"))),
    one("encrypt", "encrypt with", update(at("encrypt"))),
    one("decrypt", "decrypt with", update(at("decrypt"))),
  ];
  return [
    ...uses.filter(({ id }) => !possible || possible[id]), one("read", "read the details of", [[at("keys"), ["read"]]]),
  ];
}

/** Picks a target, with its first permission. Signing tools also read the public key. */
export function pickOf(target) {
  const first = permissionsOf(target)[0].id;
  return { ...target, allowed: first === "sign" ? [first, "read"] : [first] };
}

export const targetName = ({ mount, key, issuer, profile }) =>
  issuer ? `${issuer}/${profile}` : kinds.key.label(mount, key);
export const targetID = (target) => (target.issuer ? "profile " : "key ") + targetName(target);
export const grantedOf = (pick) => permissionsOf(pick).filter(({ id }) => pick.allowed.includes(id));

export const policyOf = (picks) => [...new Map(picks.flatMap(grantedOf).flatMap(({ rules }) => rules))]
  .map(([at, capabilities]) => `path "${at}" {\n  capabilities = ["${capabilities.join('", "')}"]\n}\n`).join("");
