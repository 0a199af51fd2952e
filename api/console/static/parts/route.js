// The URL's fragment holds the screen, its filters and the open object: #/audit?key=web. It never holds a secret.
import { useEffect, useState } from "./html.js";

/** Returns the link to a screen. Empty parameters are left out, and a list repeats its name. */
export function href(screen, params = {}) {
  const query = queryOf(params);
  return `#/${screen}${query && "?" + query}`;
}

export const queryOf = (params) => String(new URLSearchParams(
  Object.entries(params).flatMap(([name, value]) => [value].flat().flatMap((v) => v || v === 0 ? [[name, v]] : []))));

/** Goes to a screen. With `replace`, the browser's history gets no new entry. */
export const go = (screen, params, { replace } = {}) => location[replace ? "replace" : "assign"](href(screen, params));

/** Returns { screen, params }, where params is a URLSearchParams. */
export function useRoute() {
  const [, render] = useState();
  useEffect(() => {
    addEventListener("hashchange", render);
    return () => removeEventListener("hashchange", render);
  }, []);
  const [, screen, query] = /^#?\/?([^?]*)\??(.*)/.exec(location.hash);
  const params = new URLSearchParams(query);
  const oldKeyLink = screen === "issuers" && (params.get("mount") || params.get("key")); // of releases up to 0.5
  return { screen: oldKeyLink ? "keys" : screen, params };
}

/** The address of the API as this browser reaches it, without a final slash. */
export const serverAddress = () => new URL("..", location).href.slice(0, -1);
