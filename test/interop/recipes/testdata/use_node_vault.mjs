// Uses the server at VAULT_ADDR through node-vault, and prints node-vault's version.
import assert from "node:assert/strict";
import { createRequire } from "node:module";
import connect from "node-vault";

const b64 = (text) => Buffer.from(text).toString("base64");
const refused = (status, promise) => assert.rejects(promise, (error) => error.response.statusCode === status);
const root = connect();
const [order, alice, bob] = ["order", "alice", "bob"].map(b64);

// The library's transit functions know only the mount transit/.
await root.mount({ mount_point: "transit", type: "transit", description: "Shop" });
assert.equal((await root.mounts()).data["transit/"].description, "Shop");
await root.transitCreateKey({ name: "orders", derived: true });
assert.equal((await root.transitReadKey({ name: "orders" })).data.derived, true);
assert.deepEqual((await root.transitListKeys()).data.keys, ["orders"]);
let { ciphertext } = (await root.encryptData({ name: "orders", plaintext: order, context: alice })).data;
await root.write("transit/keys/orders/rotate", {});
({ ciphertext } = (await root.rewrapData({ name: "orders", ciphertext, context: alice })).data);
assert.match(ciphertext, /^vault:v2:/);
await refused(400, root.decryptData({ name: "orders", ciphertext, context: bob }));

await root.addPolicy({ name: "reader", rules: 'path "transit/decrypt/orders" { capabilities = ["update"] }' });
const runner = { mount_point: "ci", role_name: "runner" };
await root.enableAuth({ mount_point: "ci", type: "approle" });
assert.equal((await root.auths()).data["ci/"].type, "approle");
await root.addApproleRole({ ...runner, policies: "reader" });
const { role_id } = (await root.getApproleRoleId(runner)).data;
const wrapped = await root.write("auth/ci/role/runner/secret-id", {}, { headers: { "X-Vault-Wrap-TTL": "10m" } });

const app = connect({ token: wrapped.wrap_info.token });
const { secret_id } = (await app.unwrap()).data;
await refused(400, root.unwrap({ token: wrapped.wrap_info.token }));
await app.approleLogin({ mount_point: "ci", role_id, secret_id });
assert.equal((await app.decryptData({ name: "orders", ciphertext, context: alice })).data.plaintext, order);
await refused(403, app.encryptData({ name: "orders", plaintext: order, context: alice }));
await app.tokenRenewSelf();
await root.disableAuth({ mount_point: "ci" });
await refused(403, app.tokenLookupSelf());

// tokenCreate would drop the field "type".
const batch = await root.write("auth/token/create", { type: "batch", policies: ["reader"], ttl: "10m" });
assert.equal(batch.auth.token_type, "batch");

const { migration_id } = (await root.remount({ from: "transit", to: "teams/shop" })).data;
let status;
do {
  ({ status } = (await root.read(`sys/remount/status/${migration_id}`)).data.migration_info);
} while (status === "in-progress");
assert.equal(status, "success");
assert.equal((await root.write("teams/shop/decrypt/orders", { ciphertext, context: alice })).data.plaintext, order);
await root.unmount({ mount_point: "teams/shop" });
await refused(404, root.read("teams/shop/keys/orders"));

console.log(createRequire(import.meta.url)("node-vault/package.json").version);
