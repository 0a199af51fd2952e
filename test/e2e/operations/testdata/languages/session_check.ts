// Checks that the client of docs/clients/nodejs.md stays logged in. It runs after the commands of that page.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import { connect, ok } from "./session.js";

const read = (file: string) => readFileSync(file, "utf8").trim();
const signet = (...args: string[]) => execFileSync("signet", args);
const address = process.env.SIGNET_ADDR!;
const client = connect(address, read("role-id"), read("secret-id"));
const params = { path: { mount: "transit", name: "orders" } };

// sent has the token of each request that the client sends.
const sent: (string | null)[] = [];
const realFetch = fetch;
globalThis.fetch = (request, options) => {
  if (request instanceof Request) sent.push(request.headers.get("X-Vault-Token"));
  return realFetch(request, options);
};

// encrypt returns the token that worked. The request has a body, which a retry must send again.
async function encrypt(using = client) {
  ok(await using.POST("/v1/{mount}/encrypt/{name}", { params, body: { plaintext: "aGk=" } }));
  return sent.at(-1)!;
}

const first = await encrypt();
assert.equal((await client.POST("/v1/{mount}/keys/{name}/rotate", { params })).error?.code, "permission_denied");
assert.equal(await encrypt(), first, "a denied request caused a login");

signet("token", "revoke", "--path", "auth/approle/login");
sent.length = 0;
await Promise.all([encrypt(), encrypt(), encrypt(), encrypt()]);
assert.equal(sent.filter((token) => token === null).length, 1, "concurrent requests didn't share a login");

signet("approle", "write", "shop", "--ttl", "3s");
signet("token", "revoke", "--path", "auth/approle/login");
const expiring = await encrypt();
while ((await fetch(`${address}/v1/auth/token/lookup-self`, { headers: { "X-Vault-Token": expiring } })).ok) {
  await setTimeout(200);
}
sent.length = 0;
await encrypt();
assert.ok(!sent.includes(expiring), "the client sent an expired token");

await assert.rejects(encrypt(connect(address, read("role-id"), "wrong")), /responded with 400/);
