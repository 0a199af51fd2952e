// Prints a token of every algorithm from key-set.ts, for key_set_check.py to verify.
import assert from "node:assert";
import { readFileSync } from "node:fs";
import { keySet } from "./key-set.js";
import { connect } from "./session.js";

const read = (file: string) => readFileSync(file, "utf8").trim();
const signet = connect(process.env.SIGNET_ADDR!, read("role-id"), read("secret-id"));
const algorithms = {
  "tokens": ["RS256", "RS384", "RS512", "PS256", "PS384", "PS512"],
  "ecdsa-p256": ["ES256"],
  "ecdsa-p384": ["ES384"],
  "ecdsa-p521": ["ES512"],
  "ed25519": ["EdDSA"],
} as const;

const results = [];
for (const [name, algs] of Object.entries(algorithms)) {
  for (const alg of algs) {
    const keys = await keySet(signet, name, alg);
    results.push({ name, alg, token: await keys.sign({ sub: "zoë" }), jwks: keys.jwks() });
  }
}

await assert.rejects(keySet(signet, "ecdsa-p256", "ES384"), /can't sign with ES384/);

const keys = await keySet(signet, "ed25519", "EdDSA");
const later = Date.now() + 3_601_000;
Date.now = () => later;
assert.throws(() => keys.jwks(), /out of date/);

console.log(JSON.stringify(results));
