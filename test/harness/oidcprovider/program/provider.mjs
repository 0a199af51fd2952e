// Runs oidc-provider with the settings of settings.json, which provider.go writes. The library's own pages
// load a font from the internet, so the login, consent and error pages are replaced.
import { generateKeyPairSync } from "node:crypto";
import { readFileSync } from "node:fs";
import { createServer } from "node:https";
import { text } from "node:stream/consumers";
import Provider from "oidc-provider";

const { host, cert, key, client, accounts } = JSON.parse(readFileSync("settings.json"));
const server = createServer({ cert, key });
await new Promise((listening) => server.listen(0, host, listening));
const issuer = `https://${host}:${server.address().port}`;

const provider = new Provider(issuer, {
  clients: [client],
  jwks: { keys: [generateKeyPairSync("rsa", { modulusLength: 2048 }).privateKey.export({ format: "jwk" })] },
  cookies: { keys: [crypto.randomUUID()] },
  pkce: { required: () => true },
  // By OpenID Connect Core 1.0, section 5.4, these claims are in the userinfo response and not in the ID token.
  claims: { email: ["email", "email_verified"], groups: ["groups"] },
  findAccount: (_, sub) => accounts[sub] && { accountId: sub, claims: () => ({ sub, ...accounts[sub] }) },
  features: { clientCredentials: { enabled: true }, devInteractions: { enabled: false }, rpInitiatedLogout: { enabled: false } },
  renderError: (ctx, error) => void (ctx.body = error),
  ttl: { AccessToken: 600, AuthorizationCode: 600, ClientCredentials: 600, Grant: 3600, IdToken: 600, Interaction: 3600, Session: 3600 },
});

const forms = {
  login: `<label>Account <input name="account"></label> <button>Sign in</button>`,
  consent: `<button>Allow</button> <label>Reason <input name="reason"></label> <button name="deny" value="1">Deny</button>`,
};

async function interact(request, response) {
  const { prompt, params, session } = await provider.interactionDetails(request, response);
  if (request.method !== "POST") {
    return response.setHeader("Content-Type", "text/html; charset=utf-8").end(`<!doctype html><link rel="icon" href="data:,"><form method="post">${forms[prompt.name]}</form>`);
  }
  const form = new URLSearchParams(await text(request)), finish = (result) => provider.interactionFinished(request, response, result);
  if (form.has("deny")) return finish({ error: "access_denied", error_description: form.get("reason") });
  if (prompt.name === "login") return finish({ login: { accountId: form.get("account") } });
  const grant = new provider.Grant({ accountId: session.accountId, clientId: params.client_id });
  grant.addOIDCScope(params.scope);
  return finish({ consent: { grantId: await grant.save() } });
}

const serve = provider.callback();
server.on("request", (request, response) => !request.url.startsWith("/interaction/") ? serve(request, response)
  : interact(request, response).catch((error) => response.writeHead(400).end(`${error}: ${error.error_description}`)));
console.log(`provider ready addr=${issuer}`);
