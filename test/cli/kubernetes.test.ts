import assert from 'node:assert/strict'
import { test } from 'node:test'
import { nextStep } from '../../src/cli/kubernetes/rollout.ts'

/** One text per pod. Its words: old, unready, leaving, dead (in the view of the brokers), needed (by the stop check), fresh, missing. */
async function stepFor(states: readonly string[], { hasView = true } = {}): Promise<string> {
  const is = (broker: number, word: string) => states[broker - 1]!.split(' ').includes(word)
  const brokers = states.map((_, index) => index + 1).filter((broker) => !is(broker, 'missing'))
  const pods = brokers.map((broker) => ({
    name: `log-${broker}`,
    broker,
    isOutdated: is(broker, 'old'),
    isReady: !is(broker, 'unready'),
    isTerminating: is(broker, 'leaving'),
  }))
  const view = {
    running: brokers.filter((broker) => !is(broker, 'dead')),
    stopBlocker: async (broker: number) => (is(broker, 'needed') ? 'It is needed.' : undefined),
  }
  const available = pods.filter(({ broker, isReady }) => isReady && !is(broker, 'fresh')).length
  const step = await nextStep({ pods, replicas: states.length, available }, hasView ? view : 'No answer.')
  return step.kind === 'restart' ? step.pod.name : step.kind
}

test('a rollout restarts a working pod only if all others work and the stop check agrees', async () => {
  assert.equal(await stepFor(['old', 'old', 'old']), 'log-3')
  assert.equal(await stepFor(['old', 'old', '']), 'log-2')
  assert.equal(await stepFor(['old', 'old needed', '']), 'wait')
  for (const third of ['unready', 'unready dead', 'old leaving', 'fresh', 'missing']) {
    assert.equal(await stepFor(['old', 'old', third]), 'wait', third)
    assert.equal(await stepFor(['', '', third]), 'wait', third)
  }
  assert.equal(await stepFor(['', '', '']), 'done')
})

test('a broken pod gets the new version first, unless writes depend on it', async () => {
  assert.equal(await stepFor(['old unready dead needed', 'old', 'old']), 'log-1')
  assert.equal(await stepFor(['old unready', 'old', 'old']), 'log-1')
  assert.equal(await stepFor(['old unready needed', 'old', 'old']), 'wait')
  assert.equal(await stepFor(['old unready', 'old unready', 'old unready leaving']), 'wait')
})

test('without an answer from a broker, pods restart only if none is ready', async () => {
  const silent = { hasView: false }
  assert.equal(await stepFor(['old unready', 'old', 'old'], silent), 'wait')
  assert.equal(await stepFor(['', '', ''], silent), 'wait')
  assert.equal(await stepFor(['old unready', 'old unready', 'unready'], silent), 'log-2')
})

test('one or two brokers are restarted although writes pause', async () => {
  assert.equal(await stepFor(['old needed']), 'log-1')
  assert.equal(await stepFor(['old needed', 'old needed']), 'log-2')
})
