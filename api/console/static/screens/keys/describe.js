// What the API says about a key, in the terms of the screens.
import { Tag } from "../../parts/controls.js";
import { html } from "../../parts/html.js";
import * as kinds from "../../parts/kinds.js";
import { Text } from "../../parts/text.js";
import { duration } from "../../parts/time.js";
import { State } from "../../parts/versions.js";

export const mayRotate = (key) => !key.device && (!key.imported_key || key.imported_key_allow_rotation);

/** Returns a key's versions, oldest first. `limit` names what restricts a version beyond its state. */
export const versionsOf = (key) => Object.entries(key.version_info ?? {}).map(([n, info]) => ({
  ...info, version: +n, created: key.keys[n].creation_time ?? key.keys[n] * 1000,
  device: key.keys[n].device, device_key: key.keys[n].device_key,
  limit: ["active", "retired"].includes(info.state) && (n < key.min_decryption_version ? "below the minimum"
    : info.encryptions >= info.encryption_limit ? "exhausted" : key.keys[n].public_only && "public key only"),
}));

/** Reports whether a version's public key may be offered for verification. It must agree with wire.IsPublished. */
export const isPublished = (key, { state, version }) =>
  ["pending", "active", "retired"].includes(state) && version >= key.min_decryption_version;

const currentOf = (key) => versionsOf(key).find((v) => v.version === key.default_version);

/** Says why the current version can't sign or encrypt, if it can't. */
export function stopOf(key) {
  const current = currentOf(key);
  return current && (current.limit || current.state !== "active" && current.state);
}

/** Returns the operation that makes something with the key, and the one that checks or opens it. */
export const verbsOf = (key) =>
  key.supports_signing ? ["sign", "verify"] : key.supports_encryption ? ["encrypt", "decrypt"] : ["hmac", "verify"];

export const typeName = (key) => kinds.keyTypeOf(key).toUpperCase()
  .replace("ECDSA-P", "ECDSA P-").replace("RSA-", "RSA ").replace("ED25519", "Ed25519")
  .replace(/^AES(?=\d)/, "AES-").replace("GCM96", "GCM").replace("CHACHA20-POLY", "ChaCha20-Poly");

export const rotationOf = (key) => key.issuer ? "By its issuer" : key.device ? "By adoption" : !mayRotate(key) ? "By import"
  : key.auto_rotate_period ? `Every ${duration(key.auto_rotate_period)}` : "Manual";

export const tagsOf = (key) =>
  Object.entries(key?.tags ?? {}).sort().map(([name, value]) => value ? `${name}=${value}` : name);

/** Returns the fields of the inventory that KeyStatus shows. */
export const statusOf = (key) => ({
  state: stopOf(key) || "active",
  rotating: versionsOf(key).at(-1)?.state === "pending",
  rotation_due: currentOf(key)?.encryptions >= currentOf(key)?.encryption_limit / 2,
  approval_rule: key.approval_rule,
  device: currentOf(key)?.device,
});

const limits = ["below the minimum", "exhausted", "public key only"];

/** Shows what is unusual about a key. */
export const KeyStatus = ({ state = "active", rotating, rotation_due: due, approval_rule: rule, device }) => html`
  ${device && html` <${Tag} tone="plain">Device <${Text} value=${device} /><//>`}
  ${state !== "active" && html` <${State} state=${state} limit=${limits.includes(state) && state} />`}
  ${rotating && html` <${Tag} tone="accent">Rotating<//>`}
  ${state === "active" && due && html` <${Tag} tone="warn">Rotation due<//>`}
  ${rule && html` <${Tag} tone="accent">Approval required (${rule.required} of ${rule.approvers.length})<//>`}`;
