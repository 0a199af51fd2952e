// Logs in to Signet with AppRole, and stays logged in.
import createClient from "openapi-fetch";
import type { paths } from "./schema.js";

/** Returns the body of a successful response, and throws an error for any other response. */
export function ok<T>(result: { data?: T; error?: unknown; response: Response }): T {
  if (result.data !== undefined) return result.data;
  throw new Error(`Signet responded with ${result.response.status}: ${JSON.stringify(result.error)}`);
}

/** Returns a client that sends a valid token with each request. */
export function connect(baseUrl: string, role_id: string, secret_id: string) {
  const send = (request: Request) => fetch(request, { signal: AbortSignal.timeout(10_000) });
  const anonymous = createClient<paths>({ baseUrl, fetch: send });
  let token = "";
  let nextLogin = 0;
  let pendingLogin: Promise<void> | undefined;

  async function logIn() {
    const started = Date.now();
    const { auth } = ok(await anonymous.POST("/v1/auth/approle/login", { body: { role_id, secret_id } }));
    token = auth.client_token;
    nextLogin = started + (auth.lease_duration * 1000 * 2) / 3;
  }

  async function sendWithToken(request: Request, rejected?: string): Promise<Response> {
    if (Date.now() >= nextLogin || token === rejected) {
      await (pendingLogin ??= logIn().finally(() => (pendingLogin = undefined)));
    }
    const sent = token;
    request.headers.set("X-Vault-Token", sent);
    const response = await send(request.clone());
    if (response.status !== 403 || rejected) return response;
    // If a policy denied the request, a new token wouldn't help.
    const error = await response.clone().json().catch(() => ({}));
    return error.code === "invalid_token" ? sendWithToken(request, sent) : response;
  }

  return createClient<paths>({ baseUrl, fetch: (request) => sendWithToken(request) });
}
