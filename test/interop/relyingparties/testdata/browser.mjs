// What the scripts share: the test's settings, and a user with a browser.
import assert from 'node:assert/strict'

export const settings = JSON.parse(process.env.SETTINGS)

// Auth.js has public hosts as defaults, so make sure that nothing leaves the machine.
const realFetch = fetch
globalThis.fetch = (url, options) => {
  assert.equal(new URL(url).hostname, '127.0.0.1')
  return realFetch(url, options)
}

export class Browser {
  #cookies = new Map()
  pages = [] // 'login' or 'consent' for each form that the user has seen

  constructor(send = fetch) {
    this.send = send
  }

  // request posts the form, or sends a GET without one. It follows no redirect.
  async request(url, form) {
    const cookie = [...this.#cookies.values()].join('; ')
    const response = await this.send(url, { method: form ? 'POST' : 'GET', body: form && new URLSearchParams(form), headers: { cookie }, redirect: 'manual' })
    for (const line of response.headers.getSetCookie()) this.#cookies.set(line.split('=')[0], line.split(';')[0])
    return response
  }

  // logIn follows an authorization request as alice, who allows it. It returns the URL at the client.
  async logIn(url) {
    let response = await this.request(url)
    if (response.status === 200) {
      const login = (await response.text()).includes('name="password"')
      this.pages.push(login ? 'login' : 'consent')
      response = await this.request(url, login ? { username: 'alice', password: settings.password } : { decision: 'allow' })
    }
    assert.equal(response.status, 303, await response.text())
    const next = new URL(response.headers.get('location'), url)
    return next.pathname === '/authorize' ? this.logIn(next) : next
  }
}
