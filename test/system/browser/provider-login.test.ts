import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { test, type TestContext } from 'node:test'
import type { Page } from 'playwright-core'
import { startSecured } from '../access/secured-cluster.ts'
import { accessibilityFindings, openPage, startBrowser, WITH_BROWSER } from './support/browser.ts'
import { AUDIENCE, CLIENT_ID, startProvider } from './support/openid-provider.ts'

const leave = (page: Page) => page.getByRole('button', { name: 'Log in with corp' }).click()
const alerts = (page: Page, text: RegExp) => page.getByRole('alert').filter({ hasText: text }).waitFor()

async function logIn(page: Page, user: string): Promise<void> {
  await leave(page)
  await page.getByLabel('User').fill(user)
  await page.keyboard.press('Enter')
}

test('the console logs in at an OpenID provider', WITH_BROWSER, async (t) => {
  const browser = await startBrowser(t)
  const cluster = await startSecured(t, { brokers: 1 })
  const { url } = cluster.broker('1')
  const provider = await startProvider(t, `${url}/console/login/corp`)
  provider.groups.set('ada', [...Array.from({ length: 199 }, () => randomUUID()), 'staff'])
  provider.groups.set('bob', ['Staff'])
  const rules = [
    { claim: 'groups', value: 'staff', grants: ['observe', 'read:*'] },
    { claim: 'group', value: 'platform', grants: ['admin'] },
  ]
  const setLogin = async (login: object) => {
    const body = {
      kind: 'jwt',
      issuer: provider.url,
      audience: [AUDIENCE, CLIENT_ID],
      rules,
      login: { clientId: CLIENT_ID, ...login },
    }
    assert.ok((await cluster.as(cluster.admin.key, 'PUT /v1/issuers/corp', { body })).status < 300)
  }
  await setLogin({ scope: 'openid api', parameters: { resource: AUDIENCE } })
  await cluster.as(cluster.admin.key, 'PUT /v1/topics/orders')
  const wanted = `${url}/console/topics/orders#filter=refund`
  const open = (each: TestContext) => openPage(each, browser, wanted)
  const account = (page: Page) => page.getByRole('button', { name: 'corp/ada' })

  await t.test(
    'a user with 200 groups arrives at the page that was asked for, also after the login has ended',
    async (each) => {
      const page = await open(each)
      await logIn(page, 'ada')
      await account(page).click()
      await page.getByText("Does the rule mean 'groups'?").waitFor()
      await page.waitForURL(wanted)
      assert.doesNotMatch(
        await page.evaluate<string>('JSON.stringify([localStorage, sessionStorage])'),
        /eyJ|verifier/,
      )
      await page.keyboard.press('Escape')
      // This is what the browser does when the cookie expires.
      await page.context().clearCookies({ name: /^synod-/ })
      await page.getByText('Your login has expired').waitFor()
      await leave(page)
      await account(page).waitFor()
      await page.waitForURL(wanted)
    },
  )

  await t.test('the page renews a short login, until the user logs out elsewhere', async (each) => {
    provider.tokenSeconds = 2
    each.after(() => (provider.tokenSeconds = 600))
    const page = await open(each)
    await logIn(page, 'ada')
    await account(page).waitFor()
    const renewal = () =>
      page.waitForResponse((response) => response.url() === `${url}/v1/login` && response.ok())
    await renewal()
    await renewal()
    // Holding the page's next question keeps a renewal from overtaking the logout.
    await page.route('**/v1/whoami', async (route) => {
      if (route.request().headers()['authorization'] === undefined)
        await page.context().clearCookies({ name: /^synod-/ })
      await route.continue()
    })
    await page.getByText('Your login has expired').waitFor()
  })

  await t.test(
    'a user without grants learns why, and one whom the provider turns away learns that',
    async (each) => {
      const page = await open(each)
      await logIn(page, 'eve')
      await alerts(page, /corp did not log you in.*Unknown user \(access_denied\)/)
      await logIn(page, 'bob')
      await alerts(page, /It knows you as corp\/bob/)
      await page.getByText('The rule differs in upper and lower case.').waitFor()
      assert.equal(page.url(), `${url}/console/login/corp`)
      assert.deepEqual(await accessibilityFindings(page), [])
    },
  )

  await t.test('a response with another state, or for another issuer, is ignored', async (each) => {
    const other = {
      kind: 'jwt',
      issuer: 'other',
      audience: 'synod',
      jwksUrl: `${provider.url}/jwks`,
      rules: [],
    }
    const login = {
      clientId: 'x',
      authorizationUrl: `${provider.url}/auth`,
      tokenUrl: `${provider.url}/token`,
    }
    assert.equal(
      (await cluster.as(cluster.admin.key, 'PUT /v1/issuers/other', { body: { ...other, login } })).status,
      201,
    )
    const page = await open(each)
    for (const forge of [
      () => 'corp?code=stolen&state=guessed',
      (state: string) => `other?code=stolen&state=${state}`,
    ]) {
      const asked = page.waitForRequest((request) => request.url().startsWith(`${provider.url}/auth?`))
      await leave(page)
      const state = new URL((await asked).url()).searchParams.get('state')!
      await page.getByLabel('User').waitFor()
      await page.goto(`${url}/console/login/${forge(state)}`)
      await alerts(page, /did not start in this tab/)
    }
  })

  await t.test('a provider that does not allow the origin is named', async (each) => {
    provider.allowsOrigin = false
    each.after(() => (provider.allowsOrigin = true))
    // The browser logs the blocked request as an error, which `openPage` would count as a fault.
    const page = await browser.newPage()
    each.after(() => page.close())
    await page.goto(wanted)
    await logIn(page, 'ada')
    await alerts(page, /must allow the origin/)
  })

  await t.test(
    'an access token that is no JWT is explained, and the ID token can replace it',
    async (each) => {
      await setLogin({})
      const page = await open(each)
      await logIn(page, 'ada')
      await alerts(page, /sent no JWT.*useIdToken/)
      await setLogin({ useIdToken: true })
      await page.goto(wanted)
      await leave(page)
      await account(page).waitFor()
    },
  )
})
