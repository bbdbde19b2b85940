import { join } from 'node:path'
import type { CheckOutcome } from '../prepare.ts'
import { java } from './java.ts'
import { assertOnceInOrder, numbered, Scene } from './scene.ts'

/** The words are the keys of `numbered`, so their counts must be its numbers. */
export function checkWithStreams(): Promise<CheckOutcome> {
  return Scene.run(async (scene) => {
    await scene.createTopics('lines', 'counts')
    const start = (state: string) =>
      scene.serve(java('WordCount', [scene.bootstrap, join(scene.folder, state)]))
    const write = (records: ReturnType<typeof numbered>): Promise<void> =>
      scene.write('lines', [{ key: records[0]!.key, text: records.map(({ key }) => key).join(' ') }])
    const counted = async (): Promise<number> => (await scene.read('counts')).length
    const first = start('state')
    const fed = await scene.feedOverKills(write, counted)
    // The next process has an empty disk, so it must restore the counts from their changelog.
    await scene.dismiss(first).kill()
    start('new-state')
    const count = fed + 100
    await write(numbered(fed, count))
    await scene.reaches(counted, count)
    assertOnceInOrder(await scene.read('counts'), count)
    return `${count} words counted exactly once, while each broker and then the application were killed`
  })
}
