import { isUtf8 } from 'node:buffer'
import { buffer } from 'node:stream/consumers'
import { InvalidArgumentError, Option, type Command } from 'commander'
import { pages } from 'synod-client/api'
import { sh } from '../../../base/codec/shell-word.ts'
import type { LatestValue } from 'synod-client'
import { hasJsonSyntax } from '../../../base/codec/json-syntax.ts'
import { onOneLine } from '../../../base/json.ts'
import { pageWithLines } from '../../client/calls.ts'
import { given } from '../../client/cluster-client.ts'
import { isProblemWith, withHint } from '../../client/errors.ts'
import { retryForOption } from '../../process/arguments.ts'
import { CommandError, EXIT } from '../../process/errors.ts'
import type { Output } from '../../process/output.ts'
import { printable, recordText } from '../../process/text.ts'
import { withClientOptions, type ClientOptions } from '../options.ts'

interface WriteOptions extends ClientOptions {
  readonly ifMatch?: string
  readonly ifAbsent?: boolean
  readonly contentType?: string
  readonly retryFor: number
}

export function addValue(program: Command, output: Output): void {
  const value = program
    .command('value')
    .description('get, put, delete and list the latest values of record keys')
  const ofKey = (name: string, description: string) =>
    withClientOptions(value.command(name).description(description).argument('<topic>').argument('<key>'))
  const writing = (name: string, description: string) =>
    ofKey(name, description)
      .option('--if-match <etag>', 'only if the key has not changed since `value get --json` gave this etag')
      .addOption(retryForOption())

  ofKey('get', 'print the latest value of a key').action(
    (topic: string, key: string, options: ClientOptions) =>
      get(topic, key, options, output).catch(explain(topic)),
  )
  writing('set', 'set the value of a key')
    .argument('[value]', 'JSON or text (default: all of standard input)')
    .addOption(new Option('--if-absent', 'only if the key has no value').conflicts('ifMatch'))
    .option('--content-type <type>', 'default: JSON if the value is valid JSON, else text or bytes')
    .action(async (topic: string, key: string, text: string | undefined, options: WriteOptions) => {
      if (text === undefined && process.stdin.isTTY) output.note('Type the value. Press Ctrl-D to finish.')
      const bytes = text === undefined ? await buffer(process.stdin) : Buffer.from(text)
      await write(topic, key, bytes, options, output).catch(explain(topic))
    })
  writing('delete', 'delete the value of a key; its earlier records stay').action(
    (topic: string, key: string, options: WriteOptions) =>
      write(topic, key, undefined, options, output).catch(explain(topic)),
  )
  withClientOptions(
    value.command('list').description('print the latest record of each key').argument('<topic>'),
  )
    .option('--key-prefix <prefix>', 'only keys with this prefix', (prefix, before?: string) => {
      if (before !== undefined) throw new InvalidArgumentError('A list takes one prefix.')
      return prefix
    })
    .action((topic: string, options: ClientOptions & { keyPrefix?: string }) =>
      list(topic, options, output).catch(explain(topic)),
    )
}

function explain(topic: string): (error: unknown) => never {
  return (error) => {
    const near = isProblemWith(error, 'topic-not-found') ? error.problem['suggestion'] : undefined
    const create = sh`it: synod topic create ${topic} --set keyIndex=true`
    throw withHint(error, {
      'topic-not-found':
        typeof near === 'string' ? `Did you mean '${near}'? If not, create ${create}` : `Create ${create}`,
      'key-index-required': sh`Turn it on: synod topic set ${topic} keyIndex=true`,
      'key-changed': '`synod value get --json` shows the current value and its etag.',
    })
  }
}

/** Prints a key's latest value. The read is linearizable, so that a script sees what it has just written, at any broker. */
async function get(
  topic: string,
  key: string,
  { cluster, json }: ClientOptions,
  output: Output,
): Promise<void> {
  checkKey(key)
  const found = await cluster.call((client, options) =>
    client.values(topic).get(key, { ...options, consistency: 'linearizable' }),
  )
  if (found === undefined)
    throw new CommandError(EXIT.refused, `The key '${printable(key)}' has no value in ${topic}.`)
  const bytes = Buffer.from(found.bytes)
  if (json === true) output.line(valueJson(key, found))
  // A file or a pipe gets the exact bytes.
  else if (!process.stdout.isTTY) output.bytes(bytes)
  else
    output.line(
      isUtf8(bytes)
        ? bytes.toString().split('\n').map(printable).join('\n')
        : `base64:${bytes.toString('base64')}`,
    )
}

/** Formats a key's value for --json. A JSON value is copied from its bytes, because parsing rounds long numbers. */
function valueJson(key: string, { bytes, value, ...rest }: LatestValue): string {
  const base64 =
    value === undefined && rest.text === undefined ? Buffer.from(bytes).toString('base64') : undefined
  const line = JSON.stringify({ key, ...rest, base64 })
  return value === undefined
    ? line
    : `${line.slice(0, -1)},"value":${onOneLine(new TextDecoder().decode(bytes))}}`
}

/** Stores the value of a key, or deletes it if no bytes are given. */
async function write(
  topic: string,
  key: string,
  bytes: Buffer | undefined,
  options: WriteOptions,
  output: Output,
): Promise<void> {
  checkKey(key)
  const cluster = options.cluster.with({ retry: { forMs: options.retryFor, note: output.note } })
  // Put back the quotes around a pasted ETag, which the shell has removed.
  const ifMatch = options.ifMatch?.replace(/^[\w-]+$/, '"$&"')
  const receipt = await cluster.call((client, more) => {
    if (bytes === undefined) return client.values(topic).delete(key, { ...more, ifMatch })
    const { ifAbsent, contentType = contentTypeOf(bytes) } = options
    return client.values(topic).put(key, { bytes }, { ...more, ifMatch, ifAbsent, contentType })
  })
  // Report a deletion as a stored tombstone, because the broker does not say whether the key had a value.
  const what = `Stored ${bytes === undefined ? 'a tombstone for' : 'the value of'} '${printable(key)}' in ${topic}`
  output.line(
    options.json === true ? JSON.stringify(receipt) : `${what} (${receipt.partition}@${receipt.offset}).`,
  )
}

function contentTypeOf(bytes: Buffer): string {
  if (!isUtf8(bytes)) return 'application/octet-stream'
  return hasJsonSyntax(bytes) ? 'application/json' : 'text/plain; charset=utf-8'
}

function checkKey(key: string): void {
  if (key === '') throw new CommandError(EXIT.usage, 'The key is empty.')
}

async function list(
  topic: string,
  { cluster, json, keyPrefix }: ClientOptions & { keyPrefix?: string },
  output: Output,
): Promise<void> {
  const filter = given({ keyPrefix, limit: 1_000, consistency: 'linearizable' as const })
  const load = (page: object) => {
    const params = { path: { topic }, query: { ...filter, ...page } }
    const call = cluster.api.GET('/v1/topics/{topic}/values', { params, parseAs: 'text' })
    return pageWithLines<{ nextPageToken?: string }>(call)
  }
  for await (const { lines } of pages(load)) {
    for (const { line } of lines) output.line(json === true ? line : recordText(line))
    await output.drained()
  }
}
