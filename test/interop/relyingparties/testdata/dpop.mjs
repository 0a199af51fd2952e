// oauth4webapi or openid-client gets and uses bound tokens, with a clock that is settings.clock ms ahead.
// Without the key, the same tokens are refused.
import assert from 'node:assert/strict'
import * as oauth from 'oauth4webapi'
import * as openid from 'openid-client'
import { Browser, settings } from './browser.mjs'

const realNow = Date.now
Date.now = () => realNow() + settings.clock

// With a clock that is ahead, the libraries take a new ID token for expired. The tolerance changes no proof.
const client = { client_id: settings.id, [oauth.clockTolerance]: settings.clock > 0 ? 3700 : 30 }
const issuer = new URL(settings.issuer)
const authentication = (library) => settings.secret ? library.ClientSecretBasic(settings.secret) : library.None()

// Each returns the library's operations for a key pair, or for none.
const libraries = {
  async oauth4webapi(keys) {
    const as = await oauth.processDiscoveryResponse(issuer, await oauth.discoveryRequest(issuer))
    const auth = authentication(oauth), options = { DPoP: keys && oauth.DPoP(client, keys) }
    // This library leaves the repeat with a nonce to the application.
    const repeating = (call) => (...args) => call(...args).catch((err) => oauth.isDPoPNonceError(err) ? call(...args) : Promise.reject(err))
    return {
      as,
      thumbprint: () => options.DPoP.calculateThumbprint(),
      redeem: repeating(async (url, verifier) => {
        const response = await oauth.authorizationCodeGrantRequest(as, client, auth, oauth.validateAuthResponse(as, client, url), settings.callback, verifier, options)
        return oauth.processAuthorizationCodeResponse(as, client, response, { requireIdToken: true })
      }),
      refresh: repeating(async (token) => oauth.processRefreshTokenResponse(as, client, await oauth.refreshTokenGrantRequest(as, client, auth, token, options))),
      userInfo: repeating(async (token) => oauth.processUserInfoResponse(as, client, 'user:alice', await oauth.userInfoRequest(as, client, token, options))),
      orders: repeating((token) => oauth.protectedResourceRequest(token, 'GET', new URL(settings.orders), undefined, undefined, options)),
    }
  },

  async 'openid-client'(keys) {
    const config = await openid.discovery(issuer, settings.id, client, authentication(openid))
    const options = { DPoP: keys && openid.getDPoPHandle(config, keys) }
    return {
      as: config.serverMetadata(),
      thumbprint: () => options.DPoP.calculateThumbprint(),
      redeem: (url, verifier) => openid.authorizationCodeGrant(config, url, { pkceCodeVerifier: verifier, idTokenExpected: true }, undefined, options),
      refresh: (token) => openid.refreshTokenGrant(config, token, undefined, options),
      userInfo: (token) => openid.fetchUserInfo(config, token, 'user:alice', options),
      orders: (token) => openid.fetchProtectedResource(config, token, new URL(settings.orders), 'GET', undefined, undefined, options),
    }
  },
}

const open = libraries[settings.library]
const keys = await oauth.generateKeyPair(settings.secret ? 'PS256' : 'ES256')
const [holder, otherKey, noKey] = await Promise.all([open(keys), open(await oauth.generateKeyPair('ES256')), open()])
assert.ok(holder.as.dpop_signing_alg_values_supported.includes('ES256'))

let nonces = 0
const send = fetch
globalThis.fetch = async (...args) => {
  const response = await send(...args)
  if (response.headers.has('dpop-nonce')) nonces++
  return response
}

const verifier = oauth.generateRandomCodeVerifier()
const request = new URL(holder.as.authorization_endpoint)
request.search = new URLSearchParams({
  client_id: settings.id,
  response_type: 'code',
  redirect_uri: settings.callback,
  scope: 'openid profile orders:read',
  code_challenge: await oauth.calculatePKCECodeChallenge(verifier),
  code_challenge_method: 'S256',
  dpop_jkt: await holder.thumbprint(),
})
const callback = await new Browser().logIn(request)
await assert.rejects(noKey.redeem(callback, verifier), { error: 'invalid_dpop_proof' })
await assert.rejects(otherKey.redeem(callback, verifier), { error: 'invalid_grant' })
let tokens = await holder.redeem(callback, verifier)

// Twice round the three nodes.
for (let turn = 0; turn < 6; turn++) {
  assert.equal(tokens.token_type, 'dpop')
  assert.equal((await holder.userInfo(tokens.access_token)).name, 'alice')
  assert.match(await (await holder.orders(tokens.access_token)).text(), /^Orders of user:alice/)
  tokens = await holder.refresh(tokens.refresh_token)
}
if (settings.clock) assert.ok(nonces > 0, 'a wrong clock needs nonces')

// UserInfo may be a client's first request, so it must give a nonce too.
await (await open(keys)).userInfo(tokens.access_token)

// The libraries have parsed the challenge.
const challenged = (error) => (err) => {
  assert.deepEqual([err.status, err.cause[0].scheme, err.cause[0].parameters.error], [401, 'dpop', error])
  return true
}
for (const use of ['userInfo', 'orders']) {
  await assert.rejects(noKey[use](tokens.access_token), challenged('invalid_token'))
  await assert.rejects(otherKey[use](tokens.access_token), challenged('invalid_dpop_proof'))
}
await assert.rejects(noKey.refresh(tokens.refresh_token), { error: 'invalid_dpop_proof' })
if (settings.secret) { // the secret binds the refresh token, so the key may change (RFC 9449, section 5)
  await otherKey.userInfo((await otherKey.refresh(tokens.refresh_token)).access_token)
} else {
  await assert.rejects(otherKey.refresh(tokens.refresh_token), { error: 'invalid_grant' })
  await holder.refresh(tokens.refresh_token) // the refusals have ended nothing
}
