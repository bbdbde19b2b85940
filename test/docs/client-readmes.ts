import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import type { Language } from '../clients/runner/languages.ts'
import type { Reader } from './reader.ts'
import { snippetsOf } from './snippets.ts'

/** How to run a program against the client in this checkout, without installing it. */
const PROGRAMS = {
  typescript: {
    fence: 'js',
    file: 'main.mjs',
    run: `mkdir -p node_modules/synod-client
      ln -sf "$SYNOD/dist/clients/typescript/src/client.js" node_modules/synod-client/index.js
      ln -sfn "$SYNOD/node_modules/ws" node_modules/ws
      node main.mjs`,
  },
  python: {
    fence: 'python',
    file: 'main.py',
    run: 'PYTHONPATH="$CLIENT/src" "$CLIENT/.cache/conformance/bin/python" -Bu main.py',
  },
  go: { fence: 'go', file: 'main.go', run: 'go build -C "$CLIENT" -o "$PWD/main" "$PWD/main.go" && ./main' },
  java: {
    fence: 'java',
    file: 'Main.java',
    run: 'java -cp "$CLIENT/target/classes:$(cat "$CLIENT/target/classpath")" Main.java',
  },
}

/** `npm test` needs only Node; `npm run test:clients` names the languages it has prepared. */
const LANGUAGES = (process.env['CLIENT_LANGUAGES']?.split(',') ?? ['typescript']) as readonly Language[]

/** Runs the programs of the client READMEs in order, on the cluster as the reader has left it. */
export async function followClientReadmes(reader: Reader): Promise<void> {
  for (const language of LANGUAGES) {
    const { fence, file, run } = PROGRAMS[language]
    const programs = snippetsOf(readFileSync(`clients/${language}/README.md`, 'utf8'), [fence])
    assert.ok(programs.length >= 2, `The README for ${language} has too few programs.`)
    for (const program of programs) {
      const paths = `SYNOD='${resolve()}' CLIENT='${resolve('clients', language)}'`
      const code = `${paths}\ncat > ${file} <<'END'\n${program.code}END\n${run}\n`
      await reader.follow({ ...program, language: 'sh', code })
    }
  }
}
