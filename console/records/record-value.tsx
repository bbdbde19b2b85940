import { useEffect, useMemo } from 'preact/hooks'
import { Button, Segmented } from '../ui/controls.tsx'
import { bytesText } from '../ui/format.ts'
import type { Presentation, ShownRecord } from './tail/record-stream.ts'
import { Tokens } from './tokens.tsx'
import { rasterType } from './values/bytes.ts'
import { HEAD_BYTES } from './values/format.ts'

const LABELS = { json: 'JSON', text: 'Text', hex: 'Hex', image: 'Image' }

export function useBlobUrl(bytes: Uint8Array, type: string): string {
  const url = useMemo(
    () => URL.createObjectURL(new Blob([bytes as Uint8Array<ArrayBuffer>], { type })),
    [bytes, type],
  )
  useEffect(() => () => URL.revokeObjectURL(url), [url])
  return url
}

export function RecordValue({
  shown,
  onChange,
}: {
  shown: ShownRecord
  onChange: (presentation: Presentation) => void
}) {
  const { record, notation, notations, blocks, isWhole } = shown
  // The same elements let Preact skip thousands of tokens when the list beside them changes.
  const text = useMemo(
    () =>
      blocks.map((block) => (
        <pre>
          <Tokens tokens={block} />
        </pre>
      )),
    [blocks],
  )
  return (
    <div class={`record-value ${notation}`} role="group" aria-label="Value" tabIndex={0}>
      {notations.length > 1 && (
        <Segmented
          label="Show the value as"
          options={notations.map((each) => [each, LABELS[each]] as const)}
          value={notation}
          onChange={(each) => onChange({ notation: each, isWhole: false })}
        />
      )}
      {!isWhole && (
        <p class="row small muted">
          This is the first {bytesText(HEAD_BYTES)} of {bytesText(record.value.length)}.
          <Button look="small" onClick={() => onChange({ notation, isWhole: true })}>
            Show all
          </Button>
        </p>
      )}
      {notation === 'image' ? <Picture bytes={record.value} /> : text}
      {record.value.length === 0 && (
        <p class="faint">{record.form ? 'The value is empty.' : 'A tombstone has no value.'}</p>
      )}
    </div>
  )
}

function Picture({ bytes }: { bytes: Uint8Array }) {
  return <img src={useBlobUrl(bytes, rasterType(bytes) ?? '')} alt="The value of the record" />
}
