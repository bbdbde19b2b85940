import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { exampleFile, type ExampleName } from '../../../console/docs/render/examples.ts'
import type { Language } from '../../../console/snippets/languages.ts'
import type { Reader } from '../../docs/reader.ts'

/** The ordinary tests need only Node and curl. test/clients/main.ts names the languages that it has prepared. */
export const TESTED_LANGUAGES = (process.env['CLIENT_LANGUAGES'] ?? 'curl,typescript').split(
  ',',
) as Language[]

/** What each program must print, in the order in which they run. `…` stands for any text. */
const OUTPUTS: Readonly<Record<ExampleName, string>> = {
  producer: 'stored at …@…\nstored at …@…',
  subscriber: '…ada 12\nada 30…',
  worker: '…ada owes 30…',
  bulk: '…sum 50005000',
  projection: '…ada 42…',
}
const CURL_OUTPUTS: Partial<typeof OUTPUTS> = {
  producer: '{…"offset":0…}\n{…"offset":1…}',
  subscriber: '{…"value":{"amount":12}}\n{…"value":{"amount":30}}',
  worker: 'billed {"amount":12}\nbilled {"amount":30}',
}

/** The command that runs a source file in the current folder, with the client of this checkout. */
export function commandFor(language: Language, file: string): string[] {
  return language === 'curl' ? [file] : [resolve('clients', language, 'conformance/run.sh'), 'program', file]
}

/** Runs the programs of examples/ in order, on the cluster as the reader has left it. */
export async function followExamples(reader: Reader, language: Language): Promise<void> {
  for (const [name, shown] of Object.entries(language === 'curl' ? CURL_OUTPUTS : OUTPUTS)) {
    const source = readFileSync(exampleFile(language, name as ExampleName), 'utf8')
    const command = commandFor(language, 'source').map((word) => `'${word}'`)
    const code = `cat > source <<'END'\n${source}END\nexec sh ${command.join(' ')}\n`
    await reader.follow({ language: 'sh', code, line: 1, shown })
  }
}
