// A person's login at an OpenID provider: the way there, and the way back. DESIGN.md explains it.
import { path, request } from "./api.js";
import { href } from "./route.js";
import { logIn } from "./session.js";
import { handOver, takeOver } from "./storage.js";

/** Returns the error with a sentence that says what to do. */
const advised = (error, advice, more) => Object.assign(error, { advice }, more);

function refused(error) {
  error.message = error.message.replace(/^Vault login failed\. /, ""); // Vault's command looks for these words
  throw advised(error, error.code === "invalid_credentials" && "Check the role, and try again. If it is still denied, give an operator the request ID: its audit record has the cause.");
}

/** Sends this tab to the provider of the auth method at `mount`. */
export async function beginSignOn(mount, role) {
  const at = path`auth/${mount.split("/")}/oidc`, nonce = crypto.randomUUID(), uri = new URL(`vault/${at}/callback`, location).href;
  const body = { role, redirect_uri: uri, client_nonce: nonce };
  const { data, warnings, warning_subcodes: subcodes, request_id } = await request("POST", at + "/auth_url", { body, token: "", ownWarnings: true }).catch(refused);
  if (!data.auth_url) { // Vault's way to refuse
    const error = new Error(warnings?.join("; ") || "the login could not begin");
    if (!subcodes?.includes("redirect_uri_not_allowed")) refused(Object.assign(error, { code: "invalid_credentials", requestID: request_id }));
    throw advised(error, "Ask an operator to add this URI to the role, and to the client at the provider:", { uri });
  }
  if (!/^https?:/.test(data.auth_url)) throw new Error("the provider's authorization endpoint is not a web address");
  const state = new URL(data.auth_url).searchParams.get("state");
  if (!handOver(JSON.stringify({ mount, state, nonce, back: location.hash }), "sign-on")) throw new Error("this browser blocks site data: allow it for this site");
  location.assign(data.auth_url);
}

/**
 * Removes the provider's answer from the URL, which then names the screen where the login began. Returns
 * { params, begun }, or nothing if the URL has no answer. `begun` is absent unless this tab asked for it.
 */
export function takeAnswer() {
  const [, mount, query] = /^#\/callback\/([^?]*)\??(.*)/.exec(location.hash) ?? [];
  if (mount === undefined) return;
  const params = new URLSearchParams(query), kept = JSON.parse(takeOver("sign-on") || "null");
  const begun = kept && path`${kept.mount.split("/")}` === mount && kept.state === params.get("state") && kept;
  history.replaceState(null, "", kept?.back || href("login"));
  return { params, begun };
}

/** Exchanges the result of takeAnswer for a session. */
export async function finishSignOn({ params, begun }) {
  // Anybody can write such a link, so nothing of it is shown or sent.
  if (!begun) throw advised(new Error("this tab did not begin that login, or has finished it already"), "Nobody was logged in. Begin again here, and finish in the same tab.");
  if (params.has("error")) {
    throw advised(new Error(`the provider denied the login: ${[params.get("error"), params.get("error_description")].filter(Boolean).join(": ")}`),
      "Try again, or ask the provider's administrator whether your account may use Signet.");
  }
  const body = { state: begun.state, code: params.get("code") ?? "", client_nonce: begun.nonce, iss: params.get("iss") ?? undefined };
  const { auth: { client_token: token } } = await request("POST", path`auth/${begun.mount.split("/")}/oidc/callback`, { body, token: "" }).catch(refused);
  await logIn(token, { own: true }).catch(async (error) => {
    await request("POST", "auth/token/revoke-self", { token }).catch(() => {}); // if that fails too, nobody has the token, and it expires
    throw advised(error, [400, 403].includes(error.status) && "The provider accepted you, but this role's tokens cannot use the console. Choose another role, or ask an operator.");
  });
}
