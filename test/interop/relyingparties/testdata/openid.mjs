// openid-client logs in, refreshes and reads UserInfo, and uses prompt and max_age.
import assert from 'node:assert/strict'
import * as openid from 'openid-client'
import { Browser, settings } from './browser.mjs'

const config = await openid.discovery(new URL(settings.issuer), settings.id, settings.secret)
openid.enableNonRepudiationChecks(config) // otherwise it relies on TLS, and checks no signature
const browser = new Browser()

async function logIn(parameters = {}) {
  const checks = { pkceCodeVerifier: openid.randomPKCECodeVerifier(), expectedNonce: openid.randomNonce(), maxAge: parameters.max_age }
  const url = openid.buildAuthorizationUrl(config, {
    redirect_uri: settings.callback,
    scope: 'openid profile email offline_access',
    nonce: checks.expectedNonce,
    code_challenge: await openid.calculatePKCECodeChallenge(checks.pkceCodeVerifier),
    code_challenge_method: 'S256',
    ...parameters,
  })
  return openid.authorizationCodeGrant(config, await browser.logIn(url), checks)
}

await assert.rejects(logIn({ prompt: 'none' }), { error: 'login_required' })
const first = await logIn()
const second = await openid.refreshTokenGrant(config, first.refresh_token)
for (const tokens of [first, second]) {
  assert.equal(tokens.claims().email, 'alice@example.com')
  assert.equal(tokens.claims().auth_time, first.claims().auth_time)
  assert.deepEqual(await openid.fetchUserInfo(config, tokens.access_token, tokens.claims().sub), {
    sub: 'user:alice', name: 'alice', preferred_username: 'alice', email: 'alice@example.com', email_verified: true,
  })
}

await logIn({ prompt: 'none', id_token_hint: second.id_token, max_age: 3600 })
assert.deepEqual(browser.pages, ['login', 'consent'])
await logIn({ prompt: 'login', max_age: 3600 })
assert.deepEqual(browser.pages, ['login', 'consent', 'login'])

await openid.tokenRevocation(config, second.refresh_token)
await assert.rejects(openid.refreshTokenGrant(config, second.refresh_token), { error: 'invalid_grant' })
await assert.rejects(openid.fetchUserInfo(config, second.access_token, 'user:alice'), { status: 401 })
