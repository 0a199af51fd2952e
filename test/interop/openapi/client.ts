// A client that knows Signet only through the types that were generated from the OpenAPI document. It has no casts, so
// it compiles only if the document describes these requests and responses. scripts/openapi runs it.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import createClient from "openapi-fetch";
import type { paths } from "./schema.js";

const baseUrl = process.env.SIGNET_ADDR;
const anonymous = createClient<paths>({ baseUrl });
const signet = createClient<paths>({ baseUrl, headers: { "X-Vault-Token": process.env.SIGNET_TOKEN } });

// bodyOf returns the body of a successful response.
function bodyOf<T>(result: { data?: T; error?: unknown }): T {
  assert.ok(result.data, JSON.stringify(result.error));
  return result.data;
}

test("the node serves the committed document", async () => {
  const served = bodyOf(await signet.GET("/v1/sys/internal/specs/openapi"));
  assert.deepEqual(served, JSON.parse(readFileSync("openapi.json", "utf8")));
});

test("sign singly and in a batch", async () => {
  const params = { path: { mount: "transit", name: "release" } };
  const input = btoa("hello");
  const key = bodyOf(await signet.POST("/v1/{mount}/keys/{name}", { params, body: { type: "ecdsa-p256" } })).data;
  assert.equal(key.latest_version, 1);

  const signed = bodyOf(await signet.POST("/v1/{mount}/sign/{name}", { params, body: { input } })).data;
  assert.ok("signature" in signed);
  const body = { input, signature: signed.signature };
  assert.deepEqual(bodyOf(await signet.POST("/v1/{mount}/verify/{name}", { params, body })).data, { valid: true });

  const batch_input = [{ input, reference: "a" }, { input, reference: "b" }];
  const batch = bodyOf(await signet.POST("/v1/{mount}/sign/{name}", { params, body: { batch_input } })).data;
  assert.ok("batch_results" in batch);
  assert.deepEqual(batch.batch_results.map((result) => result.reference), ["a", "b"]);

  const list = await signet.GET("/v1/{mount}/keys", { params: { path: params.path, query: { list: "true" } } });
  assert.deepEqual(bodyOf(list).data.keys, ["release"]);

  const query = { list: "true", detail: true } as const;
  const detailed = bodyOf(await signet.GET("/v1/{mount}/keys", { params: { path: params.path, query } })).data;
  assert.ok("key_info" in detailed);
  assert.ok("latest_version" in detailed.key_info.release);
  assert.equal(detailed.key_info.release.latest_version, 1);

  // @ts-expect-error This route requires the field version, although its request type doesn't.
  const rejected = await signet.POST("/v1/{mount}/keys/{name}/state", { params, body: { state: "suspended" } });
  assert.equal(rejected.error?.code, "bad_request");
  bodyOf(await signet.POST("/v1/{mount}/keys/{name}/state", { params, body: { state: "suspended", version: 1 } }));
});

test("issue a JWT, and read the issuer's keys", async () => {
  const params = { path: { issuer: "acme", profile: "access" } };
  bodyOf(await signet.POST("/v1/jwt/issuers/{issuer}", { params, body: { issuer: `${baseUrl}/issuers/acme` } }));
  const body = { audience: ["api://orders"], ttl: "5m" };
  const written = bodyOf(await signet.POST("/v1/jwt/issuers/{issuer}/profiles/{profile}", { params, body })).data;
  assert.equal(written.profile.ttl, 300);
  assert.equal(written.effective, "everywhere");

  const jwt = bodyOf(await signet.POST("/v1/jwt/sign/{issuer}/{profile}", { params, body: { sub: "user:1" } })).data;
  assert.ok("kid" in jwt);
  assert.equal(bodyOf(await anonymous.GET("/issuers/{issuer}/jwks.json", { params })).keys[0].kid, jwt.kid);

  const denied = await anonymous.POST("/issuers/{issuer}/token", {
    params,
    headers: { "Content-Type": "application/x-www-form-urlencoded" },
    body: { grant_type: "client_credentials", client_id: "nobody", client_secret: "wrong" },
  });
  assert.equal(denied.error?.error, "invalid_client");
});

test("write a role, and log in", async () => {
  const params = { path: { role: "shop" }, header: { "Idempotency-Key": "create shop" } };
  const written = await signet.POST("/v1/auth/approle/role/{role}", { params, body: { token_ttl: 600 } });
  assert.equal(written.response.status, 204);
  const role = { params: { path: params.path } };
  const { role_id } = bodyOf(await signet.GET("/v1/auth/approle/role/{role}/role-id", role)).data;
  const { secret_id } = bodyOf(await signet.POST("/v1/auth/approle/role/{role}/secret-id", role)).data;
  const login = bodyOf(await anonymous.POST("/v1/auth/approle/login", { body: { role_id, secret_id } }));
  assert.equal(login.auth.lease_duration, 600);
});

test("the types and the server both reject a rate limit without a rate", async () => {
  const params = { path: { name: "burst" } };
  // @ts-expect-error The field rate is required.
  const rejected = await signet.POST("/v1/sys/quotas/rate-limit/{name}", { params, body: { per: "token" } });
  assert.equal(rejected.error?.code, "bad_request");
  await signet.POST("/v1/sys/quotas/rate-limit/{name}", { params, body: { rate: 1000, per: "token" } });
  assert.equal(bodyOf(await signet.GET("/v1/sys/quotas/rate-limit/{name}", { params })).data.rate, 1000);
});

test("an escaped slash in a mount is rejected, as the document warns", async () => {
  const params = { path: { mount: "team/eu", name: "release" } };
  assert.equal((await signet.GET("/v1/{mount}/keys/{name}", { params })).error?.code, "bad_path");
});
