// DPoP (RFC 9449): each request carries a proof, signed with a key that cannot leave the browser. Tokens
// are bound to that key, so a copy of them is useless elsewhere.

export class DPoP {
  #privateKey;
  #jwk;
  #nonces = new Map(); // origin → its latest nonce

  // open returns this browser's key, and makes it at the first visit. IndexedDB keeps it through the
  // login's redirects, without revealing it.
  static async open() {
    const opening = indexedDB.open("dpop");
    opening.onupgradeneeded = () => opening.result.createObjectStore("keys");
    const db = await result(opening);
    const fresh = await crypto.subtle.generateKey({ name: "ECDSA", namedCurve: "P-256" }, false, ["sign"]);
    const keys = db.transaction("keys", "readwrite").objectStore("keys"); // one transaction, so that tabs agree
    const stored = await result(keys.get("key"));
    if (!stored) await result(keys.add(fresh, "key"));
    const { privateKey, publicKey } = stored ?? fresh;
    const { crv, kty, x, y } = await crypto.subtle.exportKey("jwk", publicKey);
    return new DPoP(privateKey, { crv, kty, x, y }); // in the order that a thumbprint needs (RFC 7638)
  }

  constructor(privateKey, jwk) {
    this.#privateKey = privateKey;
    this.#jwk = jwk;
  }

  thumbprint() {
    return sha256(JSON.stringify(this.#jwk));
  }

  // fetch sends a request with a proof, and with the access token if one is given. If this computer's
  // clock is wrong or the nonce is old, the server asks for a new nonce, and the request is sent once more.
  async fetch(url, options, accessToken) {
    const { origin, pathname } = new URL(url, location.href);
    const send = async () => {
      const headers = new Headers(options.headers);
      if (accessToken) headers.set("Authorization", `DPoP ${accessToken}`);
      headers.set("DPoP", await this.#proof({
        htm: (options.method ?? "GET").toUpperCase(),
        htu: origin + pathname,
        ath: accessToken && await sha256(accessToken),
        nonce: this.#nonces.get(origin),
      }));
      const response = await fetch(url, { ...options, headers });
      if (response.headers.has("DPoP-Nonce")) this.#nonces.set(origin, response.headers.get("DPoP-Nonce"));
      return response;
    };
    const response = await send();
    return await wantsNonce(response) ? send() : response;
  }

  async #proof(claims) {
    const header = { typ: "dpop+jwt", alg: "ES256", jwk: this.#jwk };
    const input = [header, { ...claims, jti: random(), iat: Math.floor(Date.now() / 1000) }]
      .map((part) => base64url(utf8(JSON.stringify(part)))).join(".");
    return `${input}.${base64url(await crypto.subtle.sign({ name: "ECDSA", hash: "SHA-256" }, this.#privateKey, utf8(input)))}`;
  }
}

// The token endpoint asks for a nonce in the body of a 400, and an API in the challenge of a 401.
async function wantsNonce(response) {
  if (!response.headers.has("DPoP-Nonce")) return false;
  const refusal = response.status === 400 ? await response.clone().text() : response.headers.get("WWW-Authenticate");
  return refusal?.includes('"use_dpop_nonce"');
}

function result(request) {
  return new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });
}

export function random() {
  return base64url(crypto.getRandomValues(new Uint8Array(32)));
}

export async function sha256(text) {
  return base64url(await crypto.subtle.digest("SHA-256", utf8(text)));
}

function utf8(text) {
  return new TextEncoder().encode(text);
}

function base64url(bytes) {
  return btoa(String.fromCharCode(...new Uint8Array(bytes))).replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
}
