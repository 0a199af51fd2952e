// Signs and encrypts a message, and writes a JWT to the file token.jwt.
import assert from "node:assert";
import { readFileSync, writeFileSync } from "node:fs";
import { connect, ok } from "./session.js";

const read = (file: string) => readFileSync(file, "utf8").trim();
const signet = connect(process.env.SIGNET_ADDR!, read("role-id"), read("secret-id"));
const key = (name: string) => ({ path: { mount: "transit", name } });
const input = Buffer.from("order 1001").toString("base64");

const signed = ok(await signet.POST("/v1/{mount}/sign/{name}", { params: key("receipts"), body: { input } })).data;
assert("signature" in signed);
const body = { input, signature: signed.signature };
const checked = ok(await signet.POST("/v1/{mount}/verify/{name}", { params: key("receipts"), body })).data;
assert("valid" in checked);
console.log("signature is valid:", checked.valid);

const params = key("orders");
const encrypted = ok(await signet.POST("/v1/{mount}/encrypt/{name}", { params, body: { plaintext: input } })).data;
assert("ciphertext" in encrypted);
const { ciphertext } = encrypted;
const decrypted = ok(await signet.POST("/v1/{mount}/decrypt/{name}", { params, body: { ciphertext } })).data;
assert("plaintext" in decrypted);
console.log("decrypted:", Buffer.from(decrypted.plaintext, "base64").toString());

const issued = ok(await signet.POST("/v1/jwt/sign/{issuer}/{profile}", {
  params: { path: { issuer: "acme", profile: "access" } },
  body: { sub: "user:1", scope: "orders:read" },
})).data;
assert("token" in issued);
writeFileSync("token.jwt", issued.token);
console.log("wrote token.jwt");
