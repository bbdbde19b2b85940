import { given, headerOf, KEY_VARIABLE, type Call } from './call.ts'
import { camelCase, doubleQuoted, indented, list, pascalCase } from './literals.ts'
import { bytesOf, producedBy, startOf, topicOf, type Data, type RecordInput } from './records.ts'
import { argumentsOf, isText, jsonOf, type Argument, type Signature } from './signature.ts'

const CHECK = 'if err != nil {\n\tlog.Fatal(err)\n}'

export function produce(call: Call): string {
  const { topic, value, contentType, key, partition, headers, idempotencyKey, isAcksAll } = producedBy(call)
  const pairs = headers.map(([name, each]) => `${text(name)}: ${text(each)}`)
  const options = given({
    Key: key === undefined ? undefined : '&key',
    Partition: partition === undefined ? undefined : '&partition',
    Headers: pairs.length === 0 ? undefined : `map[string]string{${pairs.join(', ')}}`,
    IdempotencyKey: idempotencyKey === undefined ? undefined : text(idempotencyKey),
    AcksAll: isAcksAll ? 'true' : undefined,
  })
  return program(
    call,
    ['fmt'],
    [
      `value := []byte(${text(value)})`,
      ...(key === undefined ? [] : [`key := ${text(key)}`]),
      ...(partition === undefined ? [] : [`partition := ${partition}`]),
      `options := synod.BytesOptions{ContentType: ${text(contentType)}}`,
      ...options.map(([name, each]) => `options.${name} = ${each}`),
      `receipt, err := client.ProduceBytes(ctx, ${text(topic)}, value, options)`,
      CHECK,
      'fmt.Println(receipt.Partition, receipt.Offset)',
    ],
  )
}

export function produceBatch(call: Call, records: readonly RecordInput[]): string {
  return program(
    call,
    [...importsOf(records), 'fmt'],
    [
      list('records := []synod.NewRecord{', records.map(newRecord), '}', '\t'),
      `receipts, err := client.Produce(ctx, ${text(topicOf(call))}, records, synod.ProduceOptions{})`,
      CHECK,
      'fmt.Println(receipts)',
    ],
  )
}

export function ingest(call: Call, records: readonly RecordInput[], key: string): string {
  return program(
    call,
    [...importsOf(records), 'fmt'],
    [
      list('records := []synod.NewRecord{', records.map(newRecord), '}', '\t'),
      'input := func(yield func(synod.NewRecord, error) bool) {',
      '\tfor _, record := range records {\n\t\tif !yield(record, nil) {\n\t\t\treturn\n\t\t}\n\t}\n}',
      `result, err := client.Ingest(ctx, ${text(topicOf(call))}, input, ${text(key)})`,
      CHECK,
      'fmt.Println(result)',
    ],
  )
}

export function read(call: Call, method: 'subscribe' | 'stream'): string {
  const topic = text(topicOf(call))
  const source =
    method === 'stream' ? `Stream(ctx, ${topic}, options)` : `Subscribe(${topic}, options).Records(ctx)`
  return program(
    call,
    ['fmt'],
    [
      `options := synod.${pascalCase(method)}Options{From: ${text(startOf(call))}}`,
      `for record, err := range client.${source} {`,
      indented(`${CHECK}\nfmt.Println(record.Offset, string(record.Value))`, '\t'),
      '}',
    ],
  )
}

export function generated(call: Call, signature: Signature): string {
  const name = pascalCase(signature.operationId)
  const all = argumentsOf(call, signature)
  const others = all.filter((each) => each.in !== 'path')
  const used = others.filter(({ value }) => value !== undefined)
  const inputs = ['ctx', ...all.filter((each) => each.in === 'path').map(scalar)]
  const lines = used.map((each) => `${camelCase(each.name)} := ${typed(each, name)}`)
  if (others.length > 0) {
    const fields = used.map(
      (each) => `${pascalCase(each.name)}: ${each.isRequired ? '' : '&'}${camelCase(each.name)}`,
    )
    if (used.length > 0) lines.push(`params := &generated.${name}Params{${fields.join(', ')}}`)
    inputs.push(used.length > 0 ? 'params' : 'nil')
  }
  const imports = used.length > 0 ? ['synod.dev/client/generated'] : []
  if (signature.body !== undefined) {
    lines.push(`body := strings.NewReader(${text(JSON.stringify(jsonOf(call) ?? {}))})`)
    inputs.push(text(headerOf(call, 'content-type') ?? 'application/json'), 'body')
    imports.push('strings')
  }
  const method = `${name}${signature.body === undefined ? '' : 'WithBody'}${call.isStream === true ? '' : 'WithResponse'}`
  lines.push(`response, err := client.API().${method}(${inputs.join(', ')})`, CHECK)
  return call.isStream === true
    ? program(
        call,
        [...imports, 'io', 'os'],
        [...lines, 'defer response.Body.Close()', 'io.Copy(os.Stdout, response.Body)'],
      )
    : program(call, [...imports, 'fmt'], [...lines, 'fmt.Println(response.Status(), string(response.Body))'])
}

function program({ baseUrl, needsKey }: Call, imported: readonly string[], lines: readonly string[]): string {
  const packages = [...new Set(['context', 'log', ...imported, ...(needsKey === true ? ['os'] : [])])].sort()
  const standard = packages.filter((name) => !name.includes('.')).map((name) => `"${name}"`)
  const own = packages.filter((name) => name.includes('.')).map((name) => `"${name}"`)
  const key = needsKey === true ? `, synod.WithKey(os.Getenv("${KEY_VARIABLE}"))` : ''
  const connect = `client, err := synod.New([]string{${text(baseUrl)}}${key})`
  return [
    'package main',
    `import (\n${indented([...standard, '', 'synod "synod.dev/client"', ...own].join('\n'), '\t')}\n)`,
    `func main() {\n${indented(['ctx := context.Background()', connect, CHECK, ...lines].join('\n'), '\t')}\n}`,
  ].join('\n\n')
}

function importsOf(records: readonly RecordInput[]): string[] {
  return records.some(({ value }) => value !== undefined) ? ['encoding/json'] : []
}

function newRecord(record: RecordInput): string {
  const withKey = record.key === undefined ? '' : `.WithKey(${text(record.key)})`
  if (record.base64 !== undefined)
    return `synod.Bytes([]byte{${bytesOf(record.base64).join(', ')}})${withKey}`
  if (record.text !== undefined) return `synod.Text(${text(record.text)})${withKey}`
  return `synod.JSON(json.RawMessage(${text(JSON.stringify(record.value))}))${withKey}`
}

function typed(argument: Argument, operation: string): string {
  const { type, name } = argument
  if (type === 'enum') return `generated.${operation}Params${pascalCase(name)}(${scalar(argument)})`
  if (type === 'string' || type === 'boolean') return scalar(argument)
  return `${type === 'number' ? 'float32' : type}(${scalar(argument)})`
}

function scalar(argument: Argument): string {
  return isText(argument) ? text(String(argument.value)) : String(argument.value)
}

/** A string of Go holds any bytes. */
function text(value: Data): string {
  if (typeof value !== 'string')
    return `"${Array.from(value, (byte) => `\\x${byte.toString(16).padStart(2, '0')}`).join('')}"`
  return value.includes('"') && !/[`\p{C}]/u.test(value) ? `\`${value}\`` : doubleQuoted(value)
}
