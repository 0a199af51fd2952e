// Signs JWTs with a key in Signet. To print one, run: node sign-jwt.mjs
import { fail } from "node:assert";
import { readFileSync } from "node:fs";
import { argv, env } from "node:process";

let signetToken = "";
/** @type {Promise<void> | undefined} */
let pendingLogin;

/** @type {(path: string, body: object, token?: string) => Promise<any>} */
async function post(path, body, token = "") {
  const url = new URL(`/v1/${path}`, env.SIGNET_ADDR);
  const request = { method: "POST", headers: { "X-Vault-Token": token }, body: JSON.stringify(body) };
  const response = await fetch(url, { ...request, signal: AbortSignal.timeout(10_000) });
  if (!response.ok) throw new Error(`Signet responded with ${response.status}: ${await response.text()}`);
  return response.json();
}

/** @type {(variable: string) => string} */
const readID = (variable) => readFileSync(env[variable] ?? fail(`${variable} isn't set`), "utf8").trim();

/** @type {() => Promise<void>} */
async function logIn() {
  const ids = { role_id: readID("SIGNET_ROLE_ID_FILE"), secret_id: readID("SIGNET_SECRET_ID_FILE") };
  signetToken = (await post("auth/approle/login", ids)).auth.client_token;
}

/** @type {(claims: object) => Promise<string>} */
export async function signJWT(claims) {
  const sign = async () => (await post("transit/sign/tokens", { alg: "RS256", claims }, signetToken)).data.token;
  try {
    if (signetToken) return await sign();
  } catch (error) {
    if (!String(error).includes('"invalid_token"')) throw error;
  }

  // There is no Signet token yet, or it has expired or was revoked. Concurrent calls share one login.
  await (pendingLogin ??= logIn().finally(() => (pendingLogin = undefined)));
  return sign();
}

if (argv[1] === import.meta.filename) {
  console.log(await signJWT({ sub: "user:1", exp: Math.floor(Date.now() / 1000) + 15 * 60 }));
}
