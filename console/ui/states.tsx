import type { ComponentChildren } from 'preact'
import type { Query } from '../api/hooks.ts'
import { PREFIX } from '../api/prefix.ts'
import type { Problem } from '../api/types.ts'
import { CopyButton } from './controls.tsx'
import { durationText } from './format.ts'
import { nowMs } from './time.ts'

/** Explains a failed request. For a change, it also says whether anything may have happened. */
export function ProblemNote({
  problem,
  isChange = false,
}: {
  problem: Problem | undefined
  isChange?: boolean
}) {
  if (problem === undefined) return null
  const { title, detail, hint, sideEffects, code, requestId, status, scope } = problem
  const isRefusal = (status === 401 || status === 403) && typeof scope === 'string' && scope !== ''
  return (
    <div class={isRefusal ? 'note' : 'note trouble'} role="alert">
      <b>{isRefusal ? 'You do not have access to this' : title}</b>
      <p>
        {isRefusal
          ? `Log in with an API key that has the grant ${scope.replaceAll(' ', ' and ')}.`
          : `${detail} ${hint}`}
      </p>
      {isChange && (
        <p>{sideEffects === 'none' ? 'Nothing was changed.' : 'The change may have been made.'}</p>
      )}
      {requestId !== '' && (
        <p class="row small muted">
          <a href={`${PREFIX}/problems/${code}`}>{code}</a>
          <CopyButton text={requestId} label={`Request ${requestId}`} look="small plain" />
        </p>
      )}
    </div>
  )
}

export function Waiting({ lines = 4 }: { lines?: number | undefined }) {
  return (
    <div class="waiting" role="progressbar" aria-label="Loading">
      {Array.from({ length: lines }, () => (
        <i />
      ))}
    </div>
  )
}

/** There is nothing to show yet. The children say how to change that. */
export function Empty({ title, children }: { title: string; children?: ComponentChildren }) {
  return (
    <div class="empty stack">
      <h2>{title}</h2>
      {children}
    </div>
  )
}

/** Says how old the data is, while newer data cannot be loaded. */
function Stale({ query: { problem, loadedAtMs } }: { query: Query<unknown> }) {
  if (problem === undefined || loadedAtMs === undefined) return null
  const seconds = Math.max(1, Math.round((nowMs.value - loadedAtMs) / 1_000))
  return (
    <p class="stale small attention">
      As of {durationText(seconds * 1_000)} ago. {problem.title}.
    </p>
  )
}

interface LoadedProps<Data> {
  query: Query<Data>
  /** The number of placeholder lines to show while loading. */
  lines?: number
  children: (data: Data) => ComponentChildren
}

/** Shows the data of a query, or why it is missing or old. */
export function Loaded<Data>({ query, lines, children }: LoadedProps<Data>) {
  if (query.data === undefined)
    return query.problem ? <ProblemNote problem={query.problem} /> : <Waiting lines={lines} />
  return (
    <>
      <Stale query={query} />
      {children(query.data)}
    </>
  )
}
