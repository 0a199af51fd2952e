// Runs oidc-provider with a signing key in Signet, which it reaches through vault proxy. Its argument is the port.
import { Buffer } from "node:buffer";
import { createPublicKey } from "node:crypto";
import { createServer } from "node:http";
import { argv, env } from "node:process";
import { setTimeout } from "node:timers/promises";
import Provider, { ExternalSigningKey } from "oidc-provider";

const REFRESH_MS = 5_000;
const MAX_STALE_MS = 3_600_000;
const port = Number(argv[2]);

/** @type {(path: string, body?: object) => Promise<any>} */
async function transit(path, body) {
  const response = await fetch(new URL(`/v1/transit/${path}`, env.VAULT_PROXY_ADDR), {
    method: body ? "POST" : "GET",
    headers: { "X-Vault-Request": "true" },
    body: JSON.stringify(body),
    signal: AbortSignal.timeout(10_000),
  });
  if (response.ok) return response.json();
  throw new Error(`Signet responded with ${response.status}: ${await response.text()}`, { cause: response.status });
}

class SignetKey extends ExternalSigningKey {
  /**
   * @param {import("node:crypto").JsonWebKey & { kid: string }} jwk
   * @param {number | undefined} version is undefined for a key that only verifies.
   */
  constructor(jwk, version) {
    super();
    this.kid = jwk.kid;
    this.alg = "RS256";
    this.publicKey = createPublicKey({ key: jwk, format: "jwk" });
    this.version = version;
  }

  /** @returns {import("node:crypto").KeyObject} */
  keyObject() {
    return this.publicKey;
  }

  /** @type {(bytes: Uint8Array) => Promise<Uint8Array>} */
  async sign(bytes) {
    if (!this.version) throw new Error("the key has no version that can sign, so rotate it");

    // The bytes already contain this key's kid, so the request must name the same version.
    const input = Buffer.from(bytes).toString("base64");
    const { data } = await transit("sign/oidc", { input, key_version: this.version, signature_algorithm: "pkcs1v15" });
    return Buffer.from(data.signature.split(":").at(-1), "base64");
  }
}

/** @type {() => Promise<SignetKey[]>} */
async function readKeys() {
  const { data: key } = await transit("keys/oidc");
  const signing = key.keys[key.default_version];
  const signingKid = signing.jwt_kid ?? signing.kid;

  const keys = [];
  for (const jwk of (await transit("keys/oidc/jwks")).keys) {
    // oidc-provider signs with the first key.
    if (jwk.kid === signingKid) keys.unshift(new SignetKey(jwk, key.default_version));
    else keys.push(new SignetKey(jwk, undefined));
  }
  return keys;
}

/** @type {(keys: SignetKey[]) => Provider} */
function newProvider(keys) {
  const provider = new Provider(`http://127.0.0.1:${port}`, {
    jwks: { keys },
    features: {
      externalSigningSupport: { enabled: true, ack: "experimental-01" },

      // Replace the remaining settings with your own. These give JWT access tokens to one client.
      devInteractions: { enabled: false },
      clientCredentials: { enabled: true },
      resourceIndicators: {
        defaultResource: () => "api://orders",
        getResourceServerInfo: () => ({ scope: "", accessTokenFormat: "jwt" }),
      },
    },
    clients: [{ client_id: "shop", client_secret: "demo", grant_types: ["client_credentials"], response_types: [] }],
    ttl: { ClientCredentials: 15 * 60 },
  });
  return provider.on("server_error", (_, error) => console.error(error));
}

/** @type {import("node:http").RequestListener} */
let handle;
let keysInUse = "";
let expires = 0;

createServer((request, response) => {
  if (Date.now() < expires) handle(request, response);
  else response.writeHead(503).end();
}).listen(port, "127.0.0.1");

// A provider's keys are fixed, so replace the provider whenever they change.
for (;;) {
  try {
    const keys = await readKeys();
    const summary = JSON.stringify(keys.map((key) => [key.kid, key.version]));
    if (summary !== keysInUse) handle = newProvider(keys).callback();
    keysInUse = summary;
    expires = Date.now() + MAX_STALE_MS;
  } catch (error) {
    console.error(error);
    if (error instanceof Error && error.cause === 404) expires = 0; // The key was deleted, so stop publishing it.
  }
  await setTimeout(REFRESH_MS);
}
