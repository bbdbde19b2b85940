import assert from 'node:assert/strict'
import { dirname } from 'node:path'
import { installedProgram, type CheckOutcome } from '../prepare.ts'
import { codeOfPage } from './manual.ts'
import { Scene } from './scene.ts'

/** Runs the first commands of docs/guides/kafka.md as they are printed. */
export function checkWithKcat(): Promise<CheckOutcome> {
  const environment = { PATH: `${dirname(installedProgram('kcat'))}:${process.env['PATH']}` }
  return Scene.run(
    async (scene) => {
      const outputOf = (block: number) => {
        const script = codeOfPage('guides/kafka.md', 'sh', block)
          .replaceAll('localhost:8080', scene.url)
          .replaceAll('localhost:9092', scene.bootstrap)
        return scene.start({ name: 'kcat', words: ['sh', '-ec', script], environment }).finish()
      }
      assert.match(await outputOf(0), /hello$/)
      assert.match(await outputOf(1), /"key":"ada".*"value":\{"amount":12\}/)
      return 'kcat read what curl wrote, and curl read what kcat wrote'
    },
    { '--auto-create-topics': 'true' },
  )
}
