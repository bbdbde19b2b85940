import { multilineWord, sh } from '../../src/base/codec/shell-word.ts'
import { base64Of, decoded, given, KEY_VARIABLE, urlOf, type Call } from './call.ts'

const KEY_HEADER = `-H "Authorization: Bearer $${KEY_VARIABLE}"`
const LINE_MAX = 80
/** The longest body, in characters, that is passed as an argument. Linux allows 128 KiB, and a character takes up to three bytes. */
const ARGUMENT_MAX = 40_000
/** A terminal would change or act on these characters when they are pasted. */
const UNPRINTABLE = /[^\P{Cc}\n]|[\p{Bidi_Control}\u2028\u2029]/u

/** A command for any POSIX shell that sends exactly the bytes of the call. */
export function curlOf(call: Call): string {
  const method = call.method.toUpperCase()
  const body = call.body === undefined ? undefined : decoded(call.body)
  const command = ['curl']
  if (call.isStream === true) command.push('-N')
  if (method !== ((body ?? call.file) === undefined ? 'GET' : 'POST')) command.push('-X', method)
  const parts = [sh`${command} ${urlOf(call)}`]
  if (call.needsKey === true) parts.push(KEY_HEADER)
  // curl drops a header that ends in a colon, and sends one that ends in a semicolon as empty.
  for (const [name, value] of given(call.headers))
    parts.push(sh`-H ${value === '' ? `${name};` : `${name}: ${value}`}`)
  if (call.file !== undefined) parts.push(sh`--data-binary ${`@${call.file}`}`)
  if (body === undefined) return joined(parts)
  if (typeof body !== 'string' || body.length > ARGUMENT_MAX || UNPRINTABLE.test(body))
    return sh`echo ${base64Of(body)} | base64 --decode |\n  ` + joined([...parts, '--data-binary @-'])
  // Use --data-raw if the body begins with @, which -d would treat as a file name.
  return joined([...parts, `${body.startsWith('@') ? '--data-raw' : '-d'} ${multilineWord(body)}`])
}

/** The command for a WebSocket, which most builds of curl do not speak. */
export function wscatOf(call: Call): string {
  const url = urlOf(call).replace(/^http/, 'ws')
  return joined([sh`npx wscat -c ${url}`, ...(call.needsKey === true ? [KEY_HEADER] : [])])
}

function joined(parts: readonly string[]): string {
  const line = parts.join(' ')
  return line.length <= LINE_MAX && !line.includes('\n') ? line : parts.join(' \\\n  ')
}
