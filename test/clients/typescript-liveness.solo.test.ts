import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { setImmediate as turn } from 'node:timers/promises'
import { Liveness } from 'synod-client/internal/liveness'

/** Watches the broker `own` in virtual time. `answerMs` says how long each broker takes to answer a probe. */
function watching(t: TestContext, answerMs: Record<string, number>) {
  let nowMs = 0
  t.mock.timers.enable({ apis: ['setTimeout'] })
  t.mock.method(performance, 'now', () => nowMs)
  const events: string[] = []
  const note = (what: string) => void events.push(`${what} ${nowMs}`)
  const probe = (url: string, timeoutMs: number) => {
    note(url)
    const ms = answerMs[url]!
    return new Promise<boolean>((resolve) =>
      setTimeout(() => resolve(ms < timeoutMs), Math.min(ms, timeoutMs)),
    )
  }
  const liveness = new Liveness('own', Object.keys(answerMs), probe, () => note('gone'))
  return {
    liveness,
    events,
    goneCount: () => events.filter((event) => event.startsWith('gone')).length,
    watch: () => liveness.watch({ ping: () => note('ping'), abandon: () => note('abandoned') }),
    async pass(ms: number) {
      for (const endMs = nowMs + ms; nowMs < endMs; await turn()) {
        nowMs += 250
        t.mock.timers.tick(250)
      }
    },
  }
}

test('all waits for a vanished broker end after 6 s', async (t) => {
  const scene = watching(t, { own: Infinity, other: 1 })
  scene.watch()
  scene.watch()
  await scene.pass(20_000)
  assert.equal(
    scene.events.join(),
    'ping 2500,own 3500,own 5500,other 5500,gone 6000,abandoned 6000,abandoned 6000',
  )
})

test('idle sockets share one ping, and need no probe', async (t) => {
  const scene = watching(t, { own: 1, other: 1 })
  for (let count = 0; count < 100; count++) scene.watch()
  await scene.pass(2_500)
  scene.liveness.heard()
  await scene.pass(2_500)
  assert.deepEqual(scene.events, ['ping 2500', 'ping 5000'])
})

test('a client stays if no other broker answers either', async (t) => {
  const scene = watching(t, { own: Infinity, other: Infinity })
  scene.watch()
  await scene.pass(30_000)
  assert.equal(scene.goneCount(), 0)
})

test('a client leaves a very slow broker only once', async (t) => {
  const scene = watching(t, { own: 5_000, other: 1 })
  for (let round = 0; round < 4; round++) {
    scene.watch()
    await scene.pass(20_000)
  }
  assert.equal(scene.goneCount(), 1)
})
