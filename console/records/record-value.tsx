import { useEffect, useMemo } from 'preact/hooks'
import { Button } from '../ui/controls.tsx'
import { Remark } from '../ui/exact/exact-text.tsx'
import { bytesText } from '../ui/format.ts'
import { JsonLines, type FieldActions } from './json-lines.tsx'
import type { ShownRecord } from './tail/record-stream.ts'
import { Tokens } from './tokens.tsx'
import { rasterType } from './values/bytes.ts'
import { HEAD_BYTES } from './values/format.ts'

export function useBlobUrl(bytes: Uint8Array, type: string): string {
  const url = useMemo(
    () => URL.createObjectURL(new Blob([bytes as Uint8Array<ArrayBuffer>], { type })),
    [bytes, type],
  )
  useEffect(() => () => URL.revokeObjectURL(url), [url])
  return url
}

interface RecordValueProps {
  shown: ShownRecord
  actions: FieldActions
  onToggle: (index: number) => void
  onMore: () => void
}

export function RecordValue({ shown, actions, onToggle, onMore }: RecordValueProps) {
  const { record, notation, lines, blocks, isWhole } = shown
  // Memoized, so that Preact skips the value's thousands of elements when only the list beside them changes.
  const content = useMemo(() => {
    if (notation === 'image') return <Picture bytes={record.value} />
    if (notation === 'json') return <JsonLines lines={lines} actions={actions} onToggle={onToggle} />
    return blocks.map((block, index) => (
      <pre>
        <Tokens tokens={block} keepsLines edges={[index === 0, index === blocks.length - 1]} />
      </pre>
    ))
  }, [shown, actions])
  const size = bytesText(record.value.length)
  return (
    <div class={`record-value ${notation}`} role="group" aria-label="Value">
      {!isWhole && notation !== 'json' && (
        <p class="row small muted">
          This is the first {bytesText(HEAD_BYTES)} of {size}.
          <Button look="small" onClick={onMore}>
            Show all
          </Button>
        </p>
      )}
      {content}
      {!isWhole && notation === 'json' && (
        <p class="row small muted">
          This is only a part of {size}.
          <Button look="small" onClick={onMore}>
            Show more
          </Button>
        </p>
      )}
      {record.value.length === 0 && (
        <p class="faint">{record.form ? 'The value is empty.' : 'A tombstone has no value.'}</p>
      )}
      {isWhole && notation === 'text' && record.value.at(-1) === 0x0a && (
        <Remark>ends with a line feed</Remark>
      )}
    </div>
  )
}

function Picture({ bytes }: { bytes: Uint8Array }) {
  return <img src={useBlobUrl(bytes, rasterType(bytes) ?? '')} alt="The value of the record" />
}
