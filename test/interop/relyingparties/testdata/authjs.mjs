// Auth.js logs in with its defaults, and then with UserInfo and all its checks. It has no refresh of its own.
import assert from 'node:assert/strict'
import { Auth } from '@auth/core'
import { Browser, settings } from './browser.mjs'

for (const more of [{}, { idToken: false, checks: ['pkce', 'state', 'nonce'] }]) {
  const config = {
    basePath: '/auth',
    trustHost: true,
    secret: crypto.randomUUID(),
    providers: [{ id: 'acme', name: 'Acme', type: 'oidc', issuer: settings.issuer, clientId: settings.id, clientSecret: settings.secret, ...more }],
  }
  const app = new Browser((url, options) => Auth(new Request(url, options), config))
  const csrf = await (await app.request(`${settings.app}/auth/csrf`)).json()
  const begun = await app.request(`${settings.app}/auth/signin/acme`, csrf)
  const ended = await app.request(await new Browser().logIn(begun.headers.get('location')))
  assert.equal(ended.headers.get('location'), settings.app)
  const session = await (await app.request(`${settings.app}/auth/session`)).json()
  assert.deepEqual(session.user, { name: 'alice', email: 'alice@example.com' })
}
