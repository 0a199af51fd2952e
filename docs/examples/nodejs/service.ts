// A service that accepts access tokens from Signet. Its argument is the port to listen on.
import { createServer } from "node:http";
import { createRemoteJWKSet, jwtVerify } from "jose";

const issuer = `${process.env.SIGNET_ADDR}/issuers/acme`;
const keys = createRemoteJWKSet(new URL(`${issuer}/jwks.json`), { cacheMaxAge: 300_000 });

/** Returns the claims of a valid access token, and throws an error for any other token. */
async function verify(token: string) {
  const { payload } = await jwtVerify<{ scope?: string }>(token, keys, {
    issuer,
    audience: "api://orders",
    typ: "at+jwt",
    clockTolerance: 30,
    requiredClaims: ["exp", "sub"],
  });
  if ("cnf" in payload) throw new Error("the token is bound to a key, and this service doesn't check proofs");
  return payload;
}

createServer(async (request, response) => {
  const deny = (status: number, error: string) =>
    response.writeHead(status, { "WWW-Authenticate": `Bearer error="${error}"` }).end(`${error}\n`);
  try {
    const claims = await verify(request.headers.authorization?.replace(/^Bearer /, "") ?? "");
    if (!claims.scope?.split(" ").includes("orders:read")) return deny(403, "insufficient_scope");
    response.writeHead(200, { "Content-Type": "text/plain; charset=utf-8" }).end(`the orders of ${claims.sub}\n`);
  } catch (error) {
    console.error("rejected a token:", JSON.stringify(String(error)));
    deny(401, "invalid_token");
  }
}).listen(Number(process.argv[2]), "127.0.0.1");
