// Opens, renews and closes the session. DESIGN.md explains its two halves.
import { request } from "./api.js";
import { useEffect } from "./html.js";
import { store, stored } from "./storage.js";

const endpoint = "sys/console/session";

/** Exchanges a token for a session. With `own`, the token ends with the session. */
export async function logIn(token, { own } = {}) {
  const { data } = await request("POST", endpoint, { token, query: { own_token: own } });
  store("session", { ...data, own });
  if (!stored("session")) throw new Error("this browser blocks site data: allow it for this site");
  await renew().catch((error) => {
    if (error.code === "invalid_token") throw new Error("this browser did not keep the session's cookie: allow cookies for this site, and use HTTPS");
  });
}

/** Revokes the session, in all tabs. If the node cannot do that, the session stays, and the error says why. */
export async function logOut() {
  await request("DELETE", endpoint).catch((error) => error.code === "invalid_token" || Promise.reject(error));
  store("session", null);
}

let renewed = 0;

async function renew() {
  renewed = Date.now();
  const { session, own } = stored("session");
  const { data } = await request("POST", endpoint + "/renew");
  if (stored("session")?.session === session) store("session", { ...data, session, own });
}

/** Renews the session on input, at most once a minute. Refreshing screens do not keep it alive. */
export function useRenewal() {
  useEffect(() => {
    const onInput = () => stored("session") && Date.now() - renewed > 60_000 && renew().catch(() => {}); // the next read shows any error
    for (const type of ["keydown", "pointerdown", "wheel"]) addEventListener(type, onInput, { passive: true });
    onInput(); // loading the page is input too
  }, []);
}
