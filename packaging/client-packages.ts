import { readdirSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { runProgram } from './programs.ts'

/** Builds the four client libraries into `out`, and returns the paths of their files. */
export function buildClientPackages(out: string): string[] {
  for (const language of ['typescript', 'python', 'go', 'java'])
    runProgram('sh', [resolve('clients/pack.sh'), language], out)
  return readdirSync(out)
    .filter((name) => /^synod[-_]client-/.test(name))
    .map((name) => join(out, name))
}
