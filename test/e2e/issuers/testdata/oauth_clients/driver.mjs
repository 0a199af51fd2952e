// Runs oauth4webapi and openid-client for TestOAuthClients. Each line of stdin is a request, and
// each line of stdout a reply: see oauthLibRequest and oauthLibReply.
import { createRequire } from 'node:module'
import { createInterface } from 'node:readline'
import * as oauth from 'oauth4webapi'
import * as openid from 'openid-client'

const algorithms = { 'oauth-authorization-server': 'oauth2', 'openid-configuration': 'oidc' }

function authentication(library, { method, secret }) {
  return {
    client_secret_basic: library.ClientSecretBasic,
    client_secret_post: library.ClientSecretPost,
    none: library.None,
  }[method](secret)
}

// visit acts as the browser, and returns the URL that the login server redirects to.
async function visit(url) {
  const response = await fetch(url, { redirect: 'manual' })
  const body = await response.text()
  if (response.status !== 302) throw new Error(`login: status ${response.status}: ${body}`)
  return new URL(response.headers.get('location'))
}

async function loginParameters(library, settings, { scope, user }, verifier, state) {
  return {
    redirect_uri: settings.redirect_uri,
    scope,
    state,
    login_hint: user,
    code_challenge: await library.calculatePKCECodeChallenge(verifier),
    code_challenge_method: 'S256',
  }
}

async function oauth4webapi(settings) {
  const issuer = new URL(settings.issuer)
  const discovered = await oauth.discoveryRequest(issuer, { algorithm: algorithms[settings.document] })
  const as = await oauth.processDiscoveryResponse(issuer, discovered)
  const client = { client_id: settings.id }
  const auth = authentication(oauth, settings)
  return {
    async login(request) {
      const verifier = oauth.generateRandomCodeVerifier()
      const state = oauth.generateRandomState()
      const url = new URL(as.authorization_endpoint)
      url.search = new URLSearchParams({
        ...client,
        response_type: 'code',
        ...(await loginParameters(oauth, settings, request, verifier, state)),
      })
      const callback = oauth.validateAuthResponse(as, client, await visit(url), state)
      const response = await oauth.authorizationCodeGrantRequest(as, client, auth, callback, settings.redirect_uri, verifier)
      return oauth.processAuthorizationCodeResponse(as, client, response)
    },
    refresh: async ({ token }) =>
      oauth.processRefreshTokenResponse(as, client, await oauth.refreshTokenGrantRequest(as, client, auth, token)),
    credentials: async ({ scope }) =>
      oauth.processClientCredentialsResponse(as, client, await oauth.clientCredentialsGrantRequest(as, client, auth, { scope })),
    revoke: async ({ token }) => oauth.processRevocationResponse(await oauth.revocationRequest(as, client, auth, token)),
    introspect: async ({ token }) =>
      oauth.processIntrospectionResponse(as, client, await oauth.introspectionRequest(as, client, auth, token)),
    // The request is only parsed, as a resource server would parse one that it received.
    validate: ({ token, audience }) =>
      oauth.validateJwtAccessToken(as, new Request(settings.redirect_uri, { headers: { authorization: `Bearer ${token}` } }), audience),
  }
}

async function openidClient(settings) {
  const config = await openid.discovery(new URL(settings.issuer), settings.id, undefined, authentication(openid, settings), {
    algorithm: algorithms[settings.document],
  })
  return {
    async login(request) {
      const verifier = openid.randomPKCECodeVerifier()
      const state = openid.randomState()
      const url = openid.buildAuthorizationUrl(config, await loginParameters(openid, settings, request, verifier, state))
      return openid.authorizationCodeGrant(config, await visit(url), { pkceCodeVerifier: verifier, expectedState: state })
    },
    refresh: ({ token }) => openid.refreshTokenGrant(config, token),
    credentials: ({ scope }) => openid.clientCredentialsGrant(config, { scope }),
    revoke: ({ token }) => openid.tokenRevocation(config, token),
    introspect: ({ token }) => openid.tokenIntrospection(config, token),
  }
}

// refusal converts an exception to a reply. The libraries do not parse the body of a response with
// a WWW-Authenticate header or a 5xx status, but hand the response to the application.
async function refusal(err) {
  const failure = `${err.stack}\ncause: ${err.cause}`
  if (err instanceof oauth.ResponseBodyError) return { failure, error: err.error }
  if (err instanceof oauth.WWWAuthenticateChallengeError) return { failure, error: (await err.response.json()).error }
  if (err.cause instanceof Response && err.cause.status === 503) return { failure, error: 'temporarily_unavailable' }
  return { failure }
}

const libraries = { oauth4webapi, 'openid-client': openidClient }
let current

async function serve(request) {
  if (request.op !== 'configure') return current[request.op](request)
  current = await libraries[request.library](request.settings)
  return { version: createRequire(import.meta.url)(`${request.library}/package.json`).version }
}

console.log('{}')
for await (const line of createInterface({ input: process.stdin })) {
  console.log(JSON.stringify((await serve(JSON.parse(line)).catch(refusal)) ?? {}))
}
