import { isUtf8 } from 'node:buffer'

/** Where the JSON came from: a whole body or frame, one line of an ingest, or the value of a single record. */
export type JsonSource = 'body' | 'line' | 'value'

const SEVERAL_VALUES: Readonly<Record<JsonSource, string>> = {
  line: 'Several records are on one line. curl -d removes line breaks: use curl --data-binary @file.',
  body: 'The body has several JSON values, but one is expected. Send lines of records to …/ingest, with curl --data-binary @file.',
  value:
    'The body has several JSON values, but a record has one. Send lines of records to …/ingest, with curl --data-binary @file.',
}
const OTHERWISE: Readonly<Record<JsonSource, string>> = {
  line: 'Each line must be one whole record, such as {"text":"hello"}. `jq -c .` puts indented JSON on one line.',
  body: 'Correct the JSON at the position given; `jq . < file` shows the line.',
  value: 'Correct the JSON, or send it with Content-Type: text/plain to store it as text.',
}

/**
 * Names the likely reason why JSON does not parse. The sender's file is often fine, and a shell, an editor or curl
 * changed it on the way. `firstValueEnd`: the position after the first value in the source.
 */
export function malformedJsonHint(source: Buffer, kind: JsonSource, firstValueEnd: number): string {
  const start = source.toString('latin1', 0, 256).trim()
  if (start.startsWith('\x1f\x8b')) return 'The body is compressed with gzip. Unpack it first: zcat file.gz.'
  if (/^(?:\xff\xfe|\xfe\xff)/.test(start) || source.subarray(0, 2).includes(0))
    return 'The text looks like UTF-16, which Windows PowerShell writes by default. Convert it: iconv -f UTF-16 -t UTF-8.'
  if (!isUtf8(source))
    return 'JSON must be UTF-8. Convert it, for example with iconv -f WINDOWS-1252 -t UTF-8.'
  if (start === '') return 'The body is empty. Check that the file or variable that you send has content.'
  if (/^@?[\w./\\:~-]+\.(?:nd)?jsonl?$/.test(start))
    return 'This is the name of a file, not its content. Send the content with curl --data-binary @file.'
  if (/^'[{[]|^\{\s*[\w'\\]/.test(start))
    return 'JSON needs double quotes around names. If your shell changed the quotes, put the JSON in a file: curl --data-binary @file.'
  if (/^%(?:7B|5B)|^\w+=/i.test(start))
    return 'The body is form-encoded. Send the JSON itself, as with curl --data-binary.'
  const hasMore = /^\s*[{[]/.test(source.toString('latin1', firstValueEnd, firstValueEnd + 256))
  return (hasMore && /^[{[]/.test(start) ? SEVERAL_VALUES : OTHERWISE)[kind]
}
