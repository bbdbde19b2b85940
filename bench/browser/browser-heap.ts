import assert from 'node:assert/strict'
import type { Browser } from 'playwright-core'

interface HeapUsage {
  readonly usedSize: number
  /** DOM nodes and other objects of the browser. */
  readonly embedderHeapUsedSize?: number
  /** Array buffers and external strings. */
  readonly backingStorageSize?: number
}

/** The live memory of the console's page or worker. Playwright has no session for a worker, so this attaches to it. */
export async function heapBytes(browser: Browser, type: 'page' | 'worker'): Promise<number> {
  const session = await browser.newBrowserCDPSession()
  const { targetInfos } = await session.send('Target.getTargets')
  const target = targetInfos.find((each) => each.type === type && each.url.includes('/console/'))
  assert.ok(target !== undefined, `The console has no ${type}.`)
  const { sessionId } = await session.send('Target.attachToTarget', { targetId: target.targetId })
  const ask = async (id: number, method: string): Promise<unknown> => {
    const reply = new Promise((resolve) =>
      session.on('Target.receivedMessageFromTarget', ({ message }) => {
        const parsed = JSON.parse(message) as { id?: number; result?: unknown }
        if (parsed.id === id) resolve(parsed.result)
      }),
    )
    await session.send('Target.sendMessageToTarget', { sessionId, message: JSON.stringify({ id, method }) })
    return reply
  }
  await ask(1, 'HeapProfiler.collectGarbage')
  const usage = (await ask(2, 'Runtime.getHeapUsage')) as HeapUsage
  await session.detach()
  return usage.usedSize + (usage.embedderHeapUsedSize ?? 0) + (usage.backingStorageSize ?? 0)
}
