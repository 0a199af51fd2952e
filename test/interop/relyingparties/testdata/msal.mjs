// MSAL for Node.js logs in and refreshes, with PKCE or with only a nonce. It adds a query to the token endpoint's URL,
// and repeats its scopes in every request, along with offline_access.
import assert from 'node:assert/strict'
import { ConfidentialClientApplication, CryptoProvider, ProtocolMode } from '@azure/msal-node'
import { Browser, settings } from './browser.mjs'

const app = new ConfidentialClientApplication({
  auth: {
    clientId: settings.id,
    clientSecret: settings.secret,
    authority: settings.issuer,
    knownAuthorities: [new URL(settings.issuer).host], // otherwise MSAL asks Microsoft about the issuer
  },
  system: { protocolMode: ProtocolMode.OIDC },
})
const crypto = new CryptoProvider()
const { verifier, challenge } = settings.pkce ? await crypto.generatePkceCodes() : {}
const request = { scopes: ['email', 'orders:read', 'unknown'], redirectUri: settings.callback, nonce: crypto.createNewGuid() }

const url = await app.getAuthCodeUrl({ ...request, codeChallenge: challenge, codeChallengeMethod: challenge && 'S256' })
const back = await new Browser().logIn(url)
const first = await app.acquireTokenByCode({ ...request, code: back.searchParams.get('code'), codeVerifier: verifier })
assert.equal(first.idTokenClaims.nonce, request.nonce)

const refresh = () => app.acquireTokenSilent({ account: first.account, scopes: request.scopes, forceRefresh: true })
const results = [first, await refresh(), await refresh()]
assert.equal(new Set(results.map((result) => result.accessToken)).size, 3)
for (const result of results) {
  assert.equal(result.idTokenClaims.sub, 'user:alice')
  assert.deepEqual(result.scopes.toSorted(), ['email', 'openid', 'orders:read', 'profile'])
}
