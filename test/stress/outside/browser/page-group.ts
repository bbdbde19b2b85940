import assert from 'node:assert/strict'
import type { Browser } from 'playwright-core'
import { GroupScene } from '../../../api/http/ws/groups/group-scene.ts'
import { upTo } from '../../../support/lists.ts'
import { untilTrue } from '../../../system/browser/support/browser.ts'

/** Two pages join a group with nothing but `new WebSocket`. Chromium's own pongs acknowledge the records. */
export async function shareAmongPages(
  browser: Browser,
  pageUrl: string,
  urls: readonly string[],
): Promise<string> {
  // The lease outlasts the check, so only leaving can move a partition.
  const scene = await GroupScene.create(urls[0]!, { partitions: 2, config: { leaseMs: 600_000 } })
  const join = async (url: string) => {
    const page = await browser.newPage()
    await page.goto(pageUrl)
    await page.evaluate(`{
      globalThis.seen = []
      new WebSocket('${scene.simpleUrl('', url)}').onmessage = ({ data }) => seen.push(JSON.parse(data).offset)
    }`)
    return page
  }
  const [first, second] = [await join(urls[1]!), await join(urls[2]!)]
  await scene.untilLoads([1, 1])
  await Promise.all([scene.produce(1_500, 0), scene.produce(1_500, 1)])
  await scene.untilPositions([1_500, 1_500])
  for (const page of [first, second]) {
    await untilTrue(page, 'seen.length >= 1500')
    assert.deepEqual(await page.evaluate('seen.splice(0)'), upTo(1_500))
  }
  await first.close()
  await scene.untilLoads([2])
  await Promise.all([scene.produce(1, 0), scene.produce(1, 1)])
  await untilTrue(second, 'seen.length >= 2')
  assert.deepEqual(await second.evaluate('seen'), [1_500, 1_500])
  await second.close()
  return 'two pages shared 3,000 records, and one took over when the other was closed'
}
