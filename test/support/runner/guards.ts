import { readFileSync } from 'node:fs'

/** A line of test/guards.txt. */
export interface Guard {
  /** The heading above it. */
  readonly promises: string
  readonly protocols: readonly string[]
  /** Relative to the folder of the tests. */
  readonly file: string
  /** The start of the test's name. Undefined for all tests of the file. */
  readonly name: string | undefined
}

export const GUARDS: readonly Guard[] = readFileSync('test/guards.txt', 'utf8')
  .split('\n\n')
  .slice(1)
  .flatMap((section) => {
    const [promises = '', ...lines] = section.trim().split('\n')
    return lines.map((line) => {
      const [, protocols = '', file, name] = /^ +(\S+) +([^:]+)(?:: (.+))?$/.exec(line)!
      return { promises, protocols: protocols.split(','), file: `${file}.test.ts`, name }
    })
  })

/** The guards that a run of the quick tier has left out, given its files and the names of its tests. */
export function missedGuards(files: readonly string[], names: readonly string[]): Guard[] {
  return GUARDS.filter(({ file, name }) => {
    if (!files.includes(file)) return true
    if (name !== undefined) return !names.some((each) => each.startsWith(name))
    return readFileSync(`test/${file}`, 'utf8').includes('@long')
  })
}
