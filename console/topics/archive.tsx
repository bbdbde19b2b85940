import { useMemo, useState } from 'preact/hooks'
import { duckdbQuery, sparkQuery } from '../../src/base/display/archive-query.ts'
import {
  archiveTotals,
  byArchiveProblem,
  isFarBehind,
  partitionsText,
} from '../../src/base/display/archive-state.ts'
import { plural } from '../../src/base/display/words.ts'
import { api, body } from '../api/client.ts'
import { useQuery } from '../api/hooks.ts'
import type { Schemas } from '../api/types.ts'
import { CopyButton, Segmented } from '../ui/controls.tsx'
import { bytesText, countText, durationText } from '../ui/format.ts'
import { Figures, Section } from '../ui/layout.tsx'
import { docsLink } from '../ui/links.ts'
import { Pager } from '../ui/pager.tsx'
import { Empty, Loaded } from '../ui/states.tsx'
import { shortTimeText } from '../ui/time.ts'
import { archivingText } from './sentences.ts'

const FILES_PER_REQUEST = 1_000
/** The page stops loading at this many files. The command has no such limit. */
const FILES_MAX = 20_000
const ROWS_PER_PAGE = 20
const REFRESH_MS = { short: 5_000, long: 60_000 }

/** The lines of a query that name its files, after the first such line. They would push its end out of sight. */
const LATER_FILES = /^( {2}.*\n)(?: {2}.*\n)+/m

type FileList = Schemas['ArchiveFileList']

export function Archive({ topic }: { topic: Schemas['Topic'] }) {
  const { name, partitions } = topic
  const { localBytes, archivedBytes, fileCount, backlogBytes, backlogMs } = archiveTotals(partitions)
  const isShort = (fileCount ?? 0) <= FILES_PER_REQUEST
  const query = useQuery(
    name,
    (signal) => loadFiles(name, signal),
    isShort ? REFRESH_MS.short : REFRESH_MS.long,
  )
  const silent = partitions.filter(({ archive }) => !archive)
  const behind = partitions.filter(isFarBehind)
  return (
    <div class="topic-archive">
      {byArchiveProblem(partitions).map(([reason, found]) => (
        <div class="note trouble" role="alert">
          <b>The archive of {partitionsText(found)} has a problem</b>
          <p>
            {reason} <a href={docsLink('archive-operations')}>What to do</a>
          </p>
        </div>
      ))}
      {silent.length > 0 && (
        <p class="note attention">No leader reports on the archive of {partitionsText(silent)}.</p>
      )}
      {behind.length > 0 && (
        <p class="note attention">
          The archive of {partitionsText(behind)} is behind, so more records stay on the disks.
        </p>
      )}
      <p class="muted">{archivingText(topic.config)}</p>
      <Figures
        items={[
          [bytesText(archivedBytes), 'archived'],
          [bytesText(localBytes), 'on disk'],
          [bytesText(backlogBytes), 'backlog'],
          [backlogMs === 0 ? 'none' : durationText(backlogMs), 'oldest in the backlog'],
        ]}
      />
      <Loaded query={query}>
        {(list) =>
          list.items.length === 0 ? (
            <Empty title="No files yet" />
          ) : (
            <>
              <Query topic={name} list={list} />
              <Files list={list} />
            </>
          )
        }
      </Loaded>
    </div>
  )
}

async function loadFiles(topic: string, signal: AbortSignal): Promise<FileList> {
  let list: FileList = { items: [] }
  do {
    const query = { limit: FILES_PER_REQUEST, ...(list.nextPageToken && { pageToken: list.nextPageToken }) }
    const page = await body(
      api.GET('/v1/topics/{topic}/files', { params: { path: { topic }, query }, signal }),
    )
    list = { ...page, items: [...list.items, ...page.items] }
  } while (list.nextPageToken && list.items.length < FILES_MAX)
  return list
}

function Query({ topic, list }: { topic: string; list: FileList }) {
  const [engine, setEngine] = useState('DuckDB')
  const { items, location = '', nextPageToken } = list
  const code = useMemo(
    () => (engine === 'DuckDB' ? duckdbQuery(topic, items) : sparkQuery(topic, location, items)),
    [engine, list],
  )
  // A query over some of the files would give wrong results without any sign.
  if (nextPageToken)
    return (
      <p class="note">
        The topic has more files than this page lists. For all of them, and a query, use{' '}
        <code>synod topic files</code>.
      </p>
    )
  return (
    <Section
      title="Query"
      aside={
        <Segmented
          label="Engine"
          options={['DuckDB', 'Spark'].map((each) => [each, each])}
          value={engine}
          onChange={setEngine}
        />
      }
    >
      <div class="code-line">
        <pre>{code.replace(LATER_FILES, `$1  … and ${plural(items.length - 1, 'more file')}\n`)}</pre>
        <CopyButton text={code} />
      </div>
      <p class="small muted">
        The query names the present files, so copy it again for newer records. The engine needs{' '}
        <a href={docsLink('archive')}>its own access to them</a>
        {location.startsWith('s3:') && ', and the endpoint of any provider but Amazon'}.
      </p>
    </Section>
  )
}

function Files({ list: { items, location } }: { list: FileList }) {
  const [chosen, setPage] = useState(0)
  const page = Math.min(chosen, Math.ceil(items.length / ROWS_PER_PAGE) - 1)
  return (
    <Section title="Files">
      <p class="small muted mono">{location}</p>
      <table>
        <thead>
          <tr>
            <th>Partition</th>
            <th>Offsets</th>
            <th class="wide-only">Latest record</th>
            <th class="wide-only">Name</th>
            <th class="number">Records</th>
            <th class="number">Size</th>
          </tr>
        </thead>
        <tbody>
          {items.slice(page * ROWS_PER_PAGE, (page + 1) * ROWS_PER_PAGE).map((file) => (
            <tr key={file.address}>
              <td>{file.partition}</td>
              <td>
                {countText(file.firstOffset)}–{countText(file.nextOffset - 1)}
              </td>
              <td class="wide-only muted">{file.lastAppendedAt && shortTimeText(file.lastAppendedAt)}</td>
              <td class="wide-only muted mono">{file.name}</td>
              <td class="number">{countText(file.recordCount)}</td>
              <td class="number">{bytesText(file.sizeBytes)}</td>
            </tr>
          ))}
        </tbody>
      </table>
      <Pager page={page} size={ROWS_PER_PAGE} total={items.length} onChange={setPage} />
    </Section>
  )
}
