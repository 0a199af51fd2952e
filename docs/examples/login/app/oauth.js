// An OAuth client for a page: authorization code with PKCE, and refresh. It knows the issuer only by
// its metadata. Tokens stay in this object's memory, so each tab has its own, and a reload drops them.
import { DPoP, random, sha256 } from "./dpop.js";

// Refused is a definite refusal by the issuer. After any other error, the tokens may still be good.
export class Refused extends Error {}

export class Client {
  #config;
  #metadata;
  #dpop;
  #tokens = null;
  #refreshing = null;

  // config is {issuer, clientId, redirectUri, scope, log}.
  static async discover(config) {
    const { origin, pathname } = new URL(config.issuer);
    const response = await fetch(`${origin}/.well-known/oauth-authorization-server${pathname.replace(/\/$/, "")}`);
    if (!response.ok) throw new Error(`the issuer's metadata is unavailable: status ${response.status}`);
    const metadata = await response.json();
    if (metadata.issuer !== config.issuer) throw new Error("the metadata is another issuer's"); // RFC 8414, section 3.3
    return new Client(config, metadata, await DPoP.open());
  }

  constructor(config, metadata, dpop) {
    this.#config = config;
    this.#metadata = metadata;
    this.#dpop = dpop;
  }

  get loggedIn() {
    return this.#tokens !== null;
  }

  // login leaves the page for the login server. Only state and verifier are stored, until it returns.
  async login() {
    const state = random(), verifier = random();
    sessionStorage.setItem("login", JSON.stringify({ state, verifier }));
    const url = new URL(this.#metadata.authorization_endpoint);
    for (const [name, value] of Object.entries({
      response_type: "code",
      client_id: this.#config.clientId,
      redirect_uri: this.#config.redirectUri,
      scope: this.#config.scope,
      state,
      code_challenge: await sha256(verifier),
      code_challenge_method: "S256",
      dpop_jkt: await this.#dpop.thumbprint(), // binds the code to the key too
    })) url.searchParams.set(name, value);
    location.assign(url);
  }

  // finishLogin handles the login server's response, if the page's URL has one.
  async finishLogin() {
    const response = new URLSearchParams(location.search);
    if (!response.has("code") && !response.has("error")) return;
    history.replaceState(null, "", location.pathname);
    const begun = JSON.parse(sessionStorage.getItem("login"));
    sessionStorage.removeItem("login");
    if (!begun || response.get("state") !== begun.state) throw new Error("this tab did not begin that login");
    if (response.get("iss") !== this.#config.issuer) throw new Error("the response is from another issuer"); // RFC 9207
    if (response.has("error")) throw new Refused(response.get("error"));
    // A code is sent only once: a second use counts as theft. After a failure, the user logs in again.
    this.#tokens = await this.#post(this.#metadata.token_endpoint, {
      grant_type: "authorization_code",
      code: response.get("code"),
      redirect_uri: this.#config.redirectUri,
      code_verifier: begun.verifier,
    });
  }

  // fetch sends a request with the access token, so give it only your API's URLs. After a 401, it
  // refreshes and sends the request once more.
  async fetch(url, options = {}) {
    const send = async () => {
      if (!this.loggedIn) throw new Error("not logged in");
      const response = await this.#dpop.fetch(url, { credentials: "omit", ...options }, this.#tokens.access_token);
      this.#config.log(`${url}: status ${response.status}`);
      return response;
    };
    const used = this.#tokens;
    const response = await send();
    if (response.status !== 401) return response;
    if (this.#tokens === used) await this.refresh(); // otherwise another request has refreshed already
    return send();
  }

  // userInfo returns the claims about the user that the scopes allow.
  async userInfo() {
    const response = await this.fetch(this.#metadata.userinfo_endpoint);
    if (!response.ok) throw new Error(`status ${response.status}`);
    return response.json();
  }

  // refresh replaces both tokens. Concurrent callers share one request.
  refresh() {
    return this.#refreshing ??= this.#refresh().finally(() => { this.#refreshing = null; });
  }

  async #refresh() {
    const old = this.#tokens;
    if (!old) throw new Error("not logged in");
    try {
      // If an earlier attempt took effect, Signet answers the repeat with the same new refresh token.
      const fresh = await this.#repeat(this.#metadata.token_endpoint, { grant_type: "refresh_token", refresh_token: old.refresh_token });
      if (this.#tokens === old) this.#tokens = fresh; // unless the user has logged out meanwhile
    } catch (error) {
      if (error instanceof Refused) this.#tokens = null;
      throw error;
    }
  }

  // logout forgets the tokens and revokes them (RFC 7009). The grant stays.
  async logout() {
    const old = this.#tokens;
    this.#tokens = null;
    if (old) await this.#repeat(this.#metadata.revocation_endpoint, { token: old.refresh_token });
  }

  // #repeat posts a form again after 409 (outcome unknown), 503, a lost response or any other
  // failure that is not a refusal. It gives up after six attempts.
  async #repeat(url, form) {
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.#post(url, form);
      } catch (error) {
        if (error instanceof Refused || attempt === 6) throw error;
        this.#config.log(`Trying again: ${error.message}`);
        await new Promise((resolve) => setTimeout(resolve, 250 * 2 ** attempt * (0.5 + Math.random())));
      }
    }
  }

  async #post(url, form) {
    const response = await this.#dpop.fetch(url, {
      method: "POST",
      body: new URLSearchParams({ client_id: this.#config.clientId, ...form }),
      credentials: "omit",
      signal: AbortSignal.timeout(30_000),
    });
    if (response.ok) return form.grant_type ? response.json() : null; // a revocation has no body
    // A refusal has an OAuth error code (RFC 6749, section 5.2). A proxy's error page has none.
    const { error } = await response.json().catch(() => ({}));
    if (error === "use_dpop_nonce") throw new Error(error); // the nonce has expired on the way
    if (error && (response.status === 400 || response.status === 401)) throw new Refused(error);
    throw new Error(`status ${response.status}`);
  }
}
