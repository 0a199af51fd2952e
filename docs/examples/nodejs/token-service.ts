// A token service that keeps its key in Signet. It gives a token to anyone who asks. Its argument is the port.
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { keySet } from "./key-set.js";
import { connect } from "./session.js";

const read = (file: string): string => readFileSync(file, "utf8").trim();
const signet = connect(process.env.SIGNET_ADDR!, read("role-id"), read("secret-id"));
const keys = await keySet(signet, "tokens", "RS256");

function issue(subject: string): Promise<string> {
  const claims = { sub: subject, exp: Math.floor(Date.now() / 1000) + 15 * 60 };
  return keys.sign(claims); // was: new SignJWT(claims).setProtectedHeader(header).sign(privateKey)
}

createServer(async (request, response) => {
  try {
    if (request.url === "/jwks.json") {
      response.setHeader("Content-Type", "application/json").end(JSON.stringify(keys.jwks()));
    } else if (request.url === "/token") {
      response.setHeader("Content-Type", "application/jwt").end(await issue("user:1"));
    } else {
      response.writeHead(404).end();
    }
  } catch (error) {
    console.error(error);
    response.writeHead(503).end();
  }
}).listen(Number(process.argv[2]), "127.0.0.1");
