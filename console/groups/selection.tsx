import { useState } from 'preact/hooks'
import type { Schemas } from '../api/types.ts'
import { ExactText } from '../ui/exact/exact-text.tsx'

const SHOWN_MAX = 5

const code = (text?: string, base64?: string) => (
  <code>
    <ExactText text={text} base64={base64} />
  </code>
)

/** Says which records a group gets. */
export function Selection({ keys = [], keysBase64 = [], keyPrefixes = [], filter }: Schemas['Selection']) {
  const [isWhole, setWhole] = useState(false)
  const list = (verb: string, all: ReturnType<typeof code>[]) => {
    const shown = isWhole ? all : all.slice(0, SHOWN_MAX)
    const rest = all.length - shown.length
    return (
      all.length > 0 && [
        verb,
        shown.map((item, index) => [index > 0 && (index === all.length - 1 ? ' or ' : ', '), item]),
        rest > 0 && [
          ' or ',
          <button type="button" class="suggestion" onClick={() => setWhole(true)}>
            {rest} more
          </button>,
        ],
      ]
    )
  }
  const exact = list('is ', [
    ...keys.map((key) => code(key)),
    ...keysBase64.map((key) => code(undefined, key)),
  ])
  const prefixes = list(
    'begins with ',
    keyPrefixes.map((prefix) => code(prefix)),
  )
  const hasKeys = exact || prefixes
  return (
    <span class="group-selection">
      This group gets only records {hasKeys && ['whose key ', exact, exact && prefixes && ', or ', prefixes]}
      {filter && [hasKeys ? ', if they match ' : 'that match ', code(filter)]}.
    </span>
  )
}
