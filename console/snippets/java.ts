import { KEY_VARIABLE, type Call } from './call.ts'
import { doubleQuoted, indented } from './literals.ts'
import { producedBy, type Data, type Produced } from './records.ts'

const CONTINUED = '\n    '

export function javaProgram(call: Call): string {
  const record = producedBy(call)
  const { topic, value, contentType, key, partition, headers, idempotencyKey, isAcksAll } = record
  const isPlain =
    partition === undefined && [key, ...headers.flat()].every((each) => typeof each !== 'object')
  const options = [
    'ProduceOptions.DEFAULT',
    ...(idempotencyKey === undefined ? [] : [`.withIdempotencyKey(${text(idempotencyKey)})`]),
    ...(isAcksAll ? ['.withAcksAll()'] : []),
  ].join('')
  const print = 'System.out.println(receipt);'
  // Fall back to `produce`, because Java's `produceBytes` takes no partition, and only text as key and headers.
  if (!isPlain)
    return program(call, [
      `var record = ${recordOf(record)};`,
      `var receipt = client.produce(${text(topic)}, List.of(record),${CONTINUED}${options}).get(0);`,
      print,
    ])
  const rest = [
    typeof key === 'string' ? text(key) : 'null',
    mapOf(headers, (each) => text(each as string)),
    options,
  ]
  return program(call, [
    `var value = ${bytes(value)};`,
    `var receipt = client.produceBytes(${text(topic)}, value, ${text(contentType)},${CONTINUED}${rest.join(', ')});`,
    print,
  ])
}

function recordOf({ value, contentType, key, partition, headers }: Produced): string {
  const form = /json\b/.test(contentType) ? 'json' : 'text'
  return [
    typeof value === 'string' ? `NewRecord.${form}(${text(value)})` : `NewRecord.bytes(${bytes(value)})`,
    ...(key === undefined
      ? []
      : [typeof key === 'string' ? `.withKey(${text(key)})` : `.withKeyBytes(${bytes(key)})`]),
    ...(headers.length === 0 ? [] : [`.withHeaderBytes(${mapOf(headers, bytes)})`]),
    ...(partition === undefined ? [] : [`.onPartition(${partition})`]),
  ].join(CONTINUED)
}

function program({ baseUrl, needsKey }: Call, lines: readonly string[]): string {
  const key = needsKey === true ? `, Access.apiKey(System.getenv("${KEY_VARIABLE}"))` : ''
  const body = lines.join('\n')
  return [
    'import dev.synod.client.*;',
    'import java.util.*;',
    ...(body.includes('(UTF_8)') ? ['import static java.nio.charset.StandardCharsets.UTF_8;'] : []),
    '',
    'public class Main {',
    '  public static void main(String[] args) throws Exception {',
    `    var urls = List.of(${text(baseUrl)});`,
    `    try (var client = new SynodClient(urls${key})) {`,
    indented(body, '      '),
    '    }\n  }\n}',
  ].join('\n')
}

function mapOf(headers: Produced['headers'], literal: (value: Data) => string): string {
  // Map.of takes at most ten pairs.
  const pairs = headers.map(([name, value]) => `${text(name)}, ${literal(value)}`)
  if (pairs.length <= 10) return `Map.of(${pairs.join(', ')})`
  return `Map.ofEntries(${pairs.map((pair) => `Map.entry(${pair})`).join(', ')})`
}

function bytes(value: Data): string {
  if (typeof value === 'string') return `${text(value)}.getBytes(UTF_8)`
  return `new byte[] {${Int8Array.from(value).join(', ')}}`
}

/** A Java string literal with all non-ASCII characters escaped, because Java 17 reads source files in the platform's encoding. */
function text(value: string): string {
  return doubleQuoted(value, /[^ -~]/g)
}
