// The cases of a broker that falls silent. Each has a worker, a subscriber and a producer, with two lines each to the same broker.
import assert from 'node:assert/strict'
import { within } from '../../support/eventually.ts'
import { Caller } from './caller.ts'
import type { GroupScene } from './group-scene.ts'
import { PATIENCE_MS } from './group-worker.ts'
import { scriptOf } from './languages.ts'

const PROBE = '/livez'

async function linesOf(scene: GroupScene) {
  const [first, second] = [await scene.line(), await scene.line()]
  return { first, second, urls: [first.url, second.url] }
}

type Lines = Awaited<ReturnType<typeof linesOf>>

/** Passes one record from the producer to both readers, and then runs the case. `pass` sends another record the same way. */
async function withClients(
  scene: GroupScene,
  run: (clients: { readers: Lines[]; producer: Lines; pass: () => Promise<void> }) => Promise<void>,
): Promise<void> {
  await scene.create(1, 0)
  const lines = await Promise.all([linesOf(scene), linesOf(scene), linesOf(scene)])
  const program = scriptOf(scene.language, 'conformance/run')
  const callers = (['feed', 'subscribe', 'work'] as const).map(
    (action, at) =>
      new Caller(program, scene.topic, action, { url: lines[at]!.urls.join(), caFile: undefined }),
  )
  let count = 0
  const pass = async (): Promise<void> => {
    callers[0]!.feed(String(++count))
    for (const caller of callers) await caller.receives(count)
    await scene.until(({ lag }) => lag === 0)
  }
  try {
    await pass()
    await run({ readers: lines.slice(1), producer: lines[0], pass })
  } finally {
    for (const caller of callers) caller.kill()
  }
}

export function vanishedHost(scene: GroupScene): Promise<void> {
  return withClients(scene, async ({ readers, producer, pass }) => {
    const all = [producer, ...readers]
    for (const { first } of all) first.vanish()
    await pass()
    // A client that had merely waited for a timeout would have asked no other broker first, or would have asked again and again.
    const probeCounts = all.map(({ second }) => second.paths().findIndex((path) => path !== PROBE))
    assert.ok(
      probeCounts.some((count) => count > 0) && probeCounts.every((count) => count < 5),
      `The clients moved after ${probeCounts.join(', ')} probes.`,
    )
  })
}

/** The sockets stand still, as behind a large frame, while the broker answers on other connections. */
export function slowLink(scene: GroupScene): Promise<void> {
  return withClients(scene, async ({ readers, pass }) => {
    const countOf = (path: string, { first, second }: Lines) =>
      [...first.paths(), ...second.paths()].filter((each) => each === path).length
    await Promise.all(
      readers.map(async (lines) => {
        const [probes, sockets] = [countOf(PROBE, lines), countOf('/v1/ws', lines)]
        for (const line of [lines.first, lines.second]) line.holdReplies()
        // By its second probe, a client would have left a broker that is gone.
        await within(PATIENCE_MS, () =>
          assert.ok(countOf(PROBE, lines) >= probes + 2, 'The client does not probe.'),
        )
        for (const line of [lines.first, lines.second]) line.releaseReplies()
        assert.equal(countOf('/v1/ws', lines), sockets, 'The client has reconnected.')
      }),
    )
    await pass()
  })
}
