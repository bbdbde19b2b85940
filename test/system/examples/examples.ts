import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { exampleFile, type ExampleName } from '../../../console/docs/render/examples.ts'
import type { Language } from '../../../console/snippets/languages.ts'
import type { Reader } from '../../docs/reader.ts'
import { snippetsOf } from '../../docs/snippets.ts'

/** The ordinary tests need only Node and curl. test/clients/main.ts names the languages that it has prepared. */
export const TESTED_LANGUAGES = (process.env['CLIENT_LANGUAGES'] ?? 'curl,typescript').split(
  ',',
) as Language[]

/** What each program must print, in the order in which they run, after `earlier` languages. `…` stands for any text. */
function outputsOf(language: Language, earlier: number): Partial<Record<ExampleName, string>> {
  if (language === 'curl')
    return {
      producer: '{…"offset":0…}\n{…"offset":1…}',
      subscriber: '{…"value":{"amount":12}}\n{…"value":{"amount":30}}',
      worker: 'billed {"amount":12}\nbilled {"amount":30}',
    }
  const purchases =
    language === 'typescript' ? 'ada { amount: 12 }\nada { amount: 30 }\n' : 'ada 12\nada 30\n'
  return {
    producer: `stored at 2@${2 * earlier}\nstored at 2@${2 * earlier + 1}`,
    subscriber: purchases.repeat(earlier + 1),
    worker: '…ada owes 30…',
    bulk: '…sum 50005000',
    projection: '…ada 42…',
    later: 'due at 2…-…-…:…\nyour tea is ready',
    traced: 'ordered in trace ID\nshipped a book in trace ID\ntraces: 1',
  }
}
/** These programs end by themselves. Their filters print last, so that Ctrl-C does not come before the ack. */
const FILTERS: Partial<Record<ExampleName, string>> = {
  later: ' | tail -n 2',
  traced: ` | awk '{ print } !seen[$NF]++ { count++ } END { print "traces: " count }' | sed -E '/0{32}/d; s/[0-9a-f]{32}/ID/'`,
}

/** The command that runs a source file in the current folder, with the client of this checkout. */
export function commandFor(language: Language, file: string): string[] {
  return language === 'curl' ? [file] : [resolve('clients', language, 'conformance/run.sh'), 'program', file]
}

/** A script that runs a program of examples/. */
function scriptOf(language: Language, file: string, code = readFileSync(file, 'utf8')): string {
  const command = commandFor(language, 'source').map((word) => `'${word}'`)
  return `cat > source <<'END'\n${code}END\nexec sh ${command.join(' ')}`
}

/** The examples for record keys exist only in TypeScript. */
export async function followKeyExamples(reader: Reader): Promise<void> {
  const run = (name: string, pipe: string, shown: string) => {
    const code = `${scriptOf('typescript', `examples/typescript/${name}.mjs`)}${pipe}\n`
    return reader.follow({ language: 'sh', code, line: 1, shown })
  }
  await run(
    'account',
    '',
    'booked: the balance is 100\nbooked: the balance is 28\nrefused: the balance is 28',
  )
  const [change] = /^curl .*discount$/m.exec(readFileSync('examples/README.md', 'utf8'))!
  const changeAfterStart = ` | { read -r first; echo "$first"; ${change} >/dev/null; cat; }`
  await run('configuration', changeAfterStart, 'the discount is 0 %\nthe discount is 15 %')
}

/** Runs the programs of examples/ in order, on the cluster as the reader has left it. */
export async function followExamples(reader: Reader, language: Language, earlier = 0): Promise<void> {
  for (const [name, shown] of Object.entries(outputsOf(language, earlier))) {
    const code = `${scriptOf(language, exampleFile(language, name as ExampleName))}${FILTERS[name as ExampleName] ?? ''}\n`
    await reader.follow({ language: 'sh', code, line: 1, shown })
  }
}

/** Runs the JavaScript program with which a guide begins. */
export function followGuide(reader: Reader, file: string): Promise<void> {
  const program = snippetsOf(readFileSync(file, 'utf8'), ['js'])[0]!
  return reader.follow({
    ...program,
    language: 'sh',
    code: `${scriptOf('typescript', file, program.code)}\n`,
  })
}
