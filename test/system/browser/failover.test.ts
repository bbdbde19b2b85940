import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { connect, createServer as createTcpServer, type AddressInfo, type Socket } from 'node:net'
import { pipeline } from 'node:stream'
import { test } from 'node:test'
import { startDev } from '../../support/dev-cluster.ts'
import { within } from '../../support/eventually.ts'
import { startLocalDev } from '../../support/local-broker.ts'
import { accessibilityFindings, openPage, startBrowser, WITH_BROWSER } from './support/browser.ts'
import { ask, flights, produceFlights } from './support/sample-data.ts'

const BATCH = 1_000

test('the page outlives the broker that served it', WITH_BROWSER, async (t) => {
  const browser = await startBrowser(t)
  const cluster = await startDev(t, { args: ['--no-restart'] })
  const { url } = cluster.broker('2')
  await ask(url, 'PUT /v1/topics/flights', { partitions: 6 })
  // A tail with a filter never skips, however slow the machine is.
  const page = await openPage(t, browser, `${cluster.broker('1').url}/console/topics/flights#filter=delay>60`)
  const all = flights()
  const produce = (first: number) =>
    within(20_000, () =>
      produceFlights(url, all.slice(first, first + BATCH), { 'Idempotency-Key': `from-${first}` }),
    )

  await t.test(
    'a tail counts each of 20,000 flights once, although its broker is killed meanwhile',
    async () => {
      await page.getByRole('button', { name: /^Live/ }).waitFor()
      await produce(0)
      await page.getByText(/^All records searched, [1-9]\d* found/).waitFor()
      for (let first = BATCH; first < all.length; first += BATCH) {
        const produced = produce(first)
        if (first === all.length / 2) cluster.kill('1')
        await produced
      }
      const late = all.filter(({ delay }) => delay > 60).length.toLocaleString('en')
      await page.getByText(`All records searched, ${late} found`).waitFor()
      await page.getByText(/^Broker 1 does not respond. This page continues with broker [23].$/).waitFor()
    },
  )

  await t.test('a response that breaks off does not restart the tail', async (t) => {
    const broken = createServer((_, response) => {
      response.writeHead(200, { 'Access-Control-Allow-Origin': '*', 'Content-Length': 100 })
      response.write('{', () => response.destroy())
    }).listen(0, '127.0.0.1')
    t.after(() => broken.close())
    await once(broken, 'listening')
    const address = `http://127.0.0.1:${(broken.address() as AddressInfo).port}/`
    await page.route('**/v1/topics/flights', (route) => route.continue({ url: address }), { times: 1 })
    await once(broken, 'request')
    await page.waitForResponse('**/v1/topics/flights')
    // A new tail would search backwards, and pause after 500 matches.
    await page.getByText(/^All records searched, [\d,]{3,} found$/).waitFor()
  })

  await t.test('screens that were not opened before still work, and tell of the failover', async () => {
    await page.getByRole('link', { name: 'Overview' }).click()
    await page.getByRole('heading', { name: 'Broker 1 is down. Writes continue.' }).waitFor()
    await page.getByText(/had (?:a new leader after|new leaders within) [\d.]+ m?s/).waitFor()
    assert.deepEqual(await accessibilityFindings(page), [])
  })

  await t.test('without a majority, stored records can still be read', async () => {
    cluster.kill('2')
    await page.getByRole('heading', { name: 'Writes have stopped. There is no majority.' }).waitFor()
    await page.getByText('This page continues with broker 3.').waitFor()
    await page.getByRole('link', { name: 'flights', exact: true }).first().click()
    await page.getByRole('columnheader', { name: 'destination' }).waitFor()
  })

  await t.test('without any broker, the last data stays and says how old it is', async () => {
    await page.getByRole('navigation').getByRole('link', { name: 'Topics' }).click()
    await page.getByRole('link', { name: 'flights', exact: true }).waitFor()
    cluster.kill('3')
    await page.getByText('No broker responds.').waitFor()
    await page.getByText(/^As of \d+ s ago/).waitFor()
    await page.getByRole('link', { name: 'flights', exact: true }).waitFor()
    await page.getByRole('link', { name: 'Overview' }).click()
    await page.getByRole('heading', { name: 'The state of the cluster is unknown.' }).waitFor()
    await page.getByRole('link', { name: 'Learn Paxos' }).click()
    await page.getByRole('heading', { name: 'Elect a leader' }).waitFor()
  })
})

test('the page does not pretend to be live', WITH_BROWSER, async (t) => {
  const browser = await startBrowser(t)
  const cluster = await startLocalDev(t)
  const { port } = new URL(cluster.broker('1').url)
  let refusesSockets = false
  const connections = new Set<Socket>()
  const proxy = createTcpServer((client) =>
    client.once('data', (head) => {
      const isSocket = head.includes('/v1/ws')
      if (isSocket && refusesSockets) return void client.destroy()
      if (isSocket) connections.add(client)
      const broker = connect(Number(port), '127.0.0.1')
      broker.write(head)
      pipeline(client, broker, client, () => {})
    }),
  ).listen(0, '127.0.0.1')
  t.after(() => proxy.close())
  await once(proxy, 'listening')
  const page = await openPage(
    t,
    browser,
    `http://127.0.0.1:${(proxy.address() as AddressInfo).port}/console/`,
  )
  const heading = (name: string) => page.getByRole('heading', { name }).waitFor()

  await t.test('if a proxy refuses only the WebSocket', async () => {
    await heading('Everything is up.')
    refusesSockets = true
    for (const connection of connections) connection.destroy()
    await heading('The state of the cluster is unknown.')
    await page.getByText('The WebSocket does not connect').waitFor()
    refusesSockets = false
    await heading('Everything is up.')
  })

  await t.test('if the URLs of the other members lead to another cluster', async () => {
    await page.route('**/readyz', async (route) => {
      const response = await route.fetch().catch(() => route.abort())
      if (response)
        await route.fulfill({ response, headers: { ...response.headers(), 'synod-cluster': 'another' } })
    })
    await cluster.stopBroker('1')
    await page.getByText('No broker responds.').waitFor()
    await page.unrouteAll({ behavior: 'ignoreErrors' })
    await heading('Broker 1 is down. Writes continue.')
  })
})
