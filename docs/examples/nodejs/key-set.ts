// Signs JWTs with a key in Signet, and follows the key's rotations. The key needs a rotation lead time.
import assert from "node:assert";
import { createPublicKey } from "node:crypto";
import { type connect, ok } from "./session.js";

const REFRESH_MS = 30_000;
const MAX_STALE_MS = 3_600_000;

// The key type and the options of Signet's sign request for each algorithm.
const ALGORITHMS = {
  RS256: ["rsa", { hash_algorithm: "sha2-256", signature_algorithm: "pkcs1v15" }],
  RS384: ["rsa", { hash_algorithm: "sha2-384", signature_algorithm: "pkcs1v15" }],
  RS512: ["rsa", { hash_algorithm: "sha2-512", signature_algorithm: "pkcs1v15" }],
  PS256: ["rsa", { hash_algorithm: "sha2-256", salt_length: "hash" }],
  PS384: ["rsa", { hash_algorithm: "sha2-384", salt_length: "hash" }],
  PS512: ["rsa", { hash_algorithm: "sha2-512", salt_length: "hash" }],
  ES256: ["ecdsa-p256", { hash_algorithm: "sha2-256" }],
  ES384: ["ecdsa-p384", { hash_algorithm: "sha2-384" }],
  ES512: ["ecdsa-p521", { hash_algorithm: "sha2-512" }],
  EdDSA: ["ed25519", {}],
} as const;

const encode = (value: object): string => Buffer.from(JSON.stringify(value)).toString("base64url");

function publicJWK(keyType: string, text: string): object {
  if (keyType !== "ed25519") return createPublicKey(text).export({ format: "jwk" });
  return { kty: "OKP", crv: "Ed25519", x: Buffer.from(text, "base64").toString("base64url") };
}

export interface KeySet {
  /** Returns a signed JWT with exactly these claims. */
  sign(claims: object, header?: object): Promise<string>;
  /** Returns the public keys that verifiers should trust. During an outage, it returns the last ones for an hour. */
  jwks(): { keys: object[] };
}

export async function keySet(
  signet: ReturnType<typeof connect>, name: string, alg: keyof typeof ALGORITHMS,
): Promise<KeySet> {
  const path = { mount: "transit", name };
  const [keyType, options] = ALGORITHMS[alg];
  let signing = { version: 0, kid: "" };
  let published: object[] = [];
  let expires = 0;

  async function refresh(): Promise<void> {
    const result = await signet.GET("/v1/{mount}/keys/{name}", { params: { path, query: { limit: 100 } } });
    if (result.response.status === 404) expires = 0; // The key was deleted, so stop publishing it.

    const key = ok(result).data;
    assert(key.type.startsWith(keyType), `the key ${name} has the type ${key.type}, so it can't sign with ${alg}`);

    published = [];
    for (const [number, entry] of Object.entries(key.keys)) {
      assert(typeof entry === "object");
      const version = Number(number);
      const kid = entry.jwt_kid ?? entry.kid;
      if (version === key.default_version) signing = { version, kid };

      const trusted = ["pending", "active", "retired"].includes(entry.state) && version >= key.min_decryption_version;
      if (trusted) published.push({ ...publicJWK(key.type, entry.public_key), kid, alg, use: "sig" });
    }
    expires = Date.now() + MAX_STALE_MS;
  }

  async function sign(claims: object, header: object, mayRetry: boolean): Promise<string> {
    const signingInput = `${encode({ typ: "JWT", ...header, alg, kid: signing.kid })}.${encode(claims)}`;
    const input = Buffer.from(signingInput).toString("base64");
    const result = await signet.POST("/v1/{mount}/sign/{name}", {
      params: { path },
      body: { ...options, input, key_version: signing.version, marshaling_algorithm: "jws" },
    });

    if (result.response.status === 400 && mayRetry) {
      await refresh(); // The version may have been replaced since the last refresh.
      return sign(claims, header, false);
    }

    const signed = ok(result).data;
    assert("signature" in signed);
    return `${signingInput}.${signed.signature.split(":").at(-1)}`;
  }

  await refresh();
  setInterval(() => refresh().catch(console.error), REFRESH_MS).unref();

  return {
    sign: (claims, header = {}) => sign(claims, header, true),
    jwks() {
      assert(Date.now() < expires, `the public keys of ${name} are out of date`);
      return { keys: published };
    },
  };
}
