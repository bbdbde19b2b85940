import { given, KEY_VARIABLE, type Call } from './call.ts'
import { doubleQuoted, indented } from './literals.ts'
import { producedBy, type Data } from './records.ts'

const CHECK = 'if err != nil {\n\tlog.Fatal(err)\n}'

export function goProgram(call: Call): string {
  const { topic, value, contentType, key, partition, headers, idempotencyKey, isAcksAll } = producedBy(call)
  const pairs = headers.map(([name, each]) => `${text(name)}: ${text(each)}`)
  const options = given({
    Key: key === undefined ? undefined : '&key',
    Partition: partition === undefined ? undefined : '&partition',
    Headers: pairs.length === 0 ? undefined : `map[string]string{${pairs.join(', ')}}`,
    IdempotencyKey: idempotencyKey === undefined ? undefined : text(idempotencyKey),
    AcksAll: isAcksAll ? 'true' : undefined,
  })
  const access = call.needsKey === true ? `, synod.WithAPIKey(os.Getenv("${KEY_VARIABLE}"))` : ''
  const standard = ['context', 'fmt', 'log', ...(call.needsKey === true ? ['os'] : [])].map(text)
  const lines = [
    'ctx := context.Background()',
    `client, err := synod.New([]string{${text(call.baseUrl)}}${access})`,
    CHECK,
    `value := []byte(${text(value)})`,
    ...(key === undefined ? [] : [`key := ${text(key)}`]),
    ...(partition === undefined ? [] : [`partition := ${partition}`]),
    `options := synod.BytesOptions{ContentType: ${text(contentType)}}`,
    ...options.map(([name, each]) => `options.${name} = ${each}`),
    `receipt, err := client.ProduceBytes(ctx, ${text(topic)}, value, options)`,
    CHECK,
    'fmt.Println(receipt.Partition, *receipt.Offset)',
  ]
  return [
    'package main',
    `import (\n${indented([...standard, '', 'synod "synod.dev/client"'].join('\n'), '\t')}\n)`,
    `func main() {\n${indented(lines.join('\n'), '\t')}\n}`,
  ].join('\n\n')
}

/** Formats text or bytes as a Go string literal, which can hold any bytes. */
function text(value: Data): string {
  if (typeof value !== 'string')
    return `"${Array.from(value, (byte) => `\\x${byte.toString(16).padStart(2, '0')}`).join('')}"`
  return value.includes('"') && !/[`\p{C}]/u.test(value) ? `\`${value}\`` : doubleQuoted(value)
}
