import { useEffect, useState } from 'preact/hooks'
import { plural } from '../../src/base/display/words.ts'
import { openStream } from '../api/streams.ts'
import { Button } from '../ui/controls.tsx'
import { Dialog } from '../ui/dialog.tsx'
import { ExactText } from '../ui/exact/exact-text.tsx'
import { bytesText, countText } from '../ui/format.ts'
import { ProblemNote } from '../ui/states.tsx'
import { scopeText, searchedText } from './range.ts'
import type { ExportProgress, ExportRequest } from './tail/export-stream.ts'
import type { TailQuery } from './tail/messages.ts'

const BYTES_MAX = 100_000_000

interface ExportDialogProps {
  query: TailQuery
  columns: readonly string[]
  onClose: () => void
}

/** Closing the dialog ends an export that is under way. */
export function ExportDialog({ query, columns, onClose }: ExportDialogProps) {
  const [request, setRequest] = useState<ExportRequest>()
  const [progress, setProgress] = useState<ExportProgress>()
  useEffect(() => {
    if (request === undefined) return undefined
    let url = ''
    const stream = openStream('export', request, (update) => {
      setProgress(update)
      if (update.file === undefined || update.saved === 0) return
      url = URL.createObjectURL(update.file)
      Object.assign(document.createElement('a'), { href: url, download: fileName(request, update) }).click()
    })
    return () => {
      stream.close()
      URL.revokeObjectURL(url)
    }
  }, [request])
  const start = (format: ExportRequest['format']): void => {
    setProgress(undefined)
    setRequest({ query, format, columns, bytesMax: BYTES_MAX })
  }
  return (
    <Dialog label="Export" class="export-dialog" onClose={onClose}>
      <div class="stack">
        <h2>Export</h2>
        <p>
          The file gets every record {scopeText(query)}
          {query.key !== '' && (
            <>
              {' with the key '}
              <code>
                <ExactText text={query.key} />
              </code>
            </>
          )}
          {query.filter !== '' && (
            <>
              {' that matches '}
              <code>
                <ExactText text={query.filter} />
              </code>
            </>
          )}
          , also those that the list has not loaded. It begins with the oldest, and holds up to{' '}
          {bytesText(BYTES_MAX)}.
        </p>
        <div class="export-formats">
          <Button look="primary" onClick={() => start('ndjson')}>
            Save as JSON Lines
          </Button>
          <p class="small muted">
            Keys, values and headers for <code>jq</code> or <code>synod topic import</code>.
          </p>
          <Button onClick={() => start('csv')}>Save as CSV</Button>
          <p class="small muted">
            For a spreadsheet, with the list’s columns. An apostrophe is put before formulas and long numbers.
          </p>
        </div>
        <div class="stack" role="status">
          {request && <Outcome request={request} progress={progress} />}
        </div>
        <div class="row">
          <Button onClick={onClose}>{request && !progress?.file ? 'Cancel' : 'Close'}</Button>
        </div>
      </div>
    </Dialog>
  )
}

function fileName({ query, format }: ExportRequest, { isCut, lost }: ExportProgress): string {
  return `${query.topic}${isCut || lost > 0 ? '-incomplete' : ''}.${format}`
}

function Outcome({ request, progress }: { request: ExportRequest; progress: ExportProgress | undefined }) {
  if (progress === undefined) return <p class="note">Starting…</p>
  const { problem, received, total, saved, lost, isCut, file } = progress
  if (problem !== undefined && file === undefined) return <ProblemNote problem={problem} />
  const searched = searchedText(request.query, received, total)
  if (file === undefined)
    return (
      <p class="note">
        {searched}, {countText(saved)} found. The export pauses while this tab is hidden.
      </p>
    )
  return (
    <div class={isCut || lost > 0 ? 'note attention' : 'note'}>
      <b>
        {saved === 0
          ? 'No record was found, so there is no file'
          : `${fileName(request, progress)} has ${plural(saved, 'record')} in ${bytesText(file.size)}`}
      </b>
      <p>
        {searched}.{lost > 0 && ` ${plural(lost, 'record')} left the topic before they were read.`}
        {isCut &&
          ' The file is full, and lacks the others. Choose a shorter range, or use synod topic export.'}
      </p>
    </div>
  )
}
