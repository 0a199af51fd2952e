// Calls sign-jwt.mjs for sign_jwt_test.go, which describes the commands and the output.
import { stdin } from "node:process";
import { createInterface } from "node:readline";
import { inspect } from "node:util";
import { signJWT } from "./sign-jwt.mjs";

/** @type {(subject: string) => Promise<void>} */
async function sign(subject) {
  try {
    console.log(JSON.stringify({ subject, token: await signJWT({ sub: subject }) }));
  } catch (error) {
    console.log(JSON.stringify({ subject, error: inspect(error) }));
  }
}

for await (const line of createInterface({ input: stdin })) {
  await Promise.all(JSON.parse(line).threads.map(sign));
}
