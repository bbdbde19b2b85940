import { KEY_VARIABLE, type Call } from './call.ts'
import { doubleQuoted, indented, pascalCase } from './literals.ts'
import {
  bytesOf,
  producedBy,
  startOf,
  topicOf,
  type Data,
  type Produced,
  type RecordInput,
} from './records.ts'
import { argumentsOf, isText, jsonOf, type Argument, type Signature } from './signature.ts'

const CONTINUED = '\n    '

export function produce(call: Call): string {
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
  // produceBytes takes no partition, and only text as key and headers.
  if (!isPlain)
    return program(
      call,
      [],
      [
        `var record = ${recordOf(record)};`,
        `var receipt = client.produce(${text(topic)}, List.of(record),${CONTINUED}${options}).get(0);`,
        print,
      ],
    )
  const rest = [
    typeof key === 'string' ? text(key) : 'null',
    mapOf(headers, (each) => text(each as string)),
    options,
  ]
  return program(
    call,
    [],
    [
      `var value = ${bytes(value)};`,
      `var receipt = client.produceBytes(${text(topic)}, value, ${text(contentType)},${CONTINUED}${rest.join(', ')});`,
      print,
    ],
  )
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

export function produceBatch(call: Call, records: readonly RecordInput[]): string {
  return program(
    call,
    [],
    [recordList(records), `System.out.println(client.produce(${text(topicOf(call))}, records));`],
  )
}

export function ingest(call: Call, records: readonly RecordInput[], key: string): string {
  const result = `client.ingest(${text(topicOf(call))}, records, ${text(key)})`
  return program(call, [], [recordList(records), `System.out.println(${result});`])
}

export function read(call: Call, method: 'subscribe' | 'stream'): string {
  const last = method === 'stream' ? 'List.of()' : 'Credit.DEFAULT'
  return program(
    call,
    [],
    [
      `try (var records = client.${method}(${text(topicOf(call))}, ${text(startOf(call))}, ${last})) {`,
      '  for (var record : records) System.out.println(record.text());',
      '}',
    ],
  )
}

export function generated(call: Call, signature: Signature): string {
  const { operationId, tag, body, responseType } = signature
  const api = `${pascalCase(tag)}Api`
  const all = argumentsOf(call, signature)
  // The generator puts the required inputs first, and a body after the parameters of its kind.
  const inputs = [true, false].flatMap((isRequired) => [
    ...all.filter((each) => each.isRequired === isRequired).map(scalar),
    ...(body?.isRequired === isRequired ? ['body'] : []),
  ])
  const imports = [`dev.synod.client.generated.api.${api}`]
  const lines = [`var api = new ${api}(client.api());`]
  if (body !== undefined) {
    imports.push(`dev.synod.client.generated.model.${body.typeName}`)
    lines.push(
      `var body = ${body.typeName}.fromJson(${CONTINUED}${text(JSON.stringify(jsonOf(call) ?? {}))});`,
    )
  }
  const invocation = `api.${operationId}(${inputs.join(', ')})`
  if (call.isStream === true)
    lines.push(
      `var call = api.${operationId}Call(${[...inputs, 'null'].join(', ')});`,
      'try (var response = call.execute()) {\n  response.body().byteStream().transferTo(System.out);\n}',
    )
  else if (responseType === undefined) lines.push(`${invocation};`)
  else if (responseType !== 'application/octet-stream') lines.push(`System.out.println(${invocation});`)
  else lines.push(`byte[] value = ${invocation};`, 'if (value != null) System.out.write(value);')
  return program(call, imports, lines)
}

function program({ baseUrl, needsKey }: Call, imported: readonly string[], lines: readonly string[]): string {
  const key = needsKey === true ? `, Access.key(System.getenv("${KEY_VARIABLE}"))` : ''
  const body = lines.join('\n')
  return [
    ...['dev.synod.client.*', ...imported, 'java.util.*'].map((name) => `import ${name};`),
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

function recordList(records: readonly RecordInput[]): string {
  const items = records.map((record) => {
    const withKey = record.key === undefined ? '' : `.withKey(${text(record.key)})`
    if (record.base64 !== undefined) return `NewRecord.bytes(${bytes(bytesOf(record.base64))})${withKey}`
    if (record.text !== undefined) return `NewRecord.text(${text(record.text)})${withKey}`
    return `NewRecord.json(${text(JSON.stringify(record.value))})${withKey}`
  })
  return `var records = List.of(${CONTINUED}${items.join(`,${CONTINUED}`)});`
}

function mapOf(headers: Produced['headers'], literal: (value: Data) => string): string {
  // Map.of takes at most ten pairs.
  const pairs = headers.map(([name, value]) => `${text(name)}, ${literal(value)}`)
  if (pairs.length <= 10) return `Map.of(${pairs.join(', ')})`
  return `Map.ofEntries(${pairs.map((pair) => `Map.entry(${pair})`).join(', ')})`
}

function scalar(argument: Argument): string {
  const { value, type } = argument
  if (value === undefined) return 'null'
  return isText(argument) ? text(String(value)) : `${value}${type === 'int64' ? 'L' : ''}`
}

function bytes(value: Data): string {
  if (typeof value === 'string') return `${text(value)}.getBytes(UTF_8)`
  return `new byte[] {${Int8Array.from(value).join(', ')}}`
}

/** Only ASCII, because Java 17 reads source files in the encoding of the platform. */
function text(value: string): string {
  return doubleQuoted(value, /[^ -~]/g)
}
