import { readFileSync } from 'node:fs'
import { CommandError, EXIT, messageOf } from '../process/errors.ts'

/** A process talks to one cluster, so its credentials are chosen once and not passed to every call. */
let source: () => string | undefined = keyFromEnvironment

/** The key or token for the next request. */
export function credential(): string | undefined {
  return source()
}

/** Replaces SYNOD_KEY and SYNOD_KEY_FILE. `next` is called for each request. */
export function useCredential(next: () => string | undefined): void {
  source = next
}

/** There is no flag for the key, because every local user can read a command line. The file may change at any time. */
export function keyFromEnvironment(): string | undefined {
  const [text, file] = [variable('SYNOD_KEY'), variable('SYNOD_KEY_FILE')]
  if (text !== undefined && file !== undefined)
    throw new CommandError(EXIT.usage, 'Both SYNOD_KEY and SYNOD_KEY_FILE are set.', { hint: 'Unset one.' })
  const key = (file === undefined ? text : readNamedFile('SYNOD_KEY_FILE', file))?.trim()
  // `fetch` would reject other characters with an error that quotes the key.
  if (key === undefined || /^[!-~]+$/.test(key)) return key
  throw new CommandError(EXIT.usage, `${file ?? 'SYNOD_KEY'} does not hold a key or a token.`, {
    hint: 'It must hold only the secret that `synod key create` printed.',
  })
}

/** Shells and containers use an empty variable to mean 'not set'. */
export function variable(name: string): string | undefined {
  return process.env[name] === '' ? undefined : process.env[name]
}

export function readNamedFile(setting: string, file: string): string {
  try {
    return readFileSync(file, 'utf8')
  } catch (error) {
    // A key that was put into the wrong variable must not be printed.
    const reason = file.startsWith('synod_') ? 'it must be a path, not a secret' : messageOf(error)
    throw new CommandError(EXIT.usage, `${setting} cannot be read: ${reason}.`)
  }
}

/** A URL that the cluster names must not take credentials from HTTPS to plain HTTP. */
export function isDowngrade(givenUrl: string, discoveredUrl: string): boolean {
  return /^https:/i.test(givenUrl) && !/^https:/i.test(discoveredUrl)
}
