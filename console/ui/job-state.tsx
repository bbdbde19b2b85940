// What has become of one record in a group, or in each group of its topic.
import { plural } from '../../src/base/display/words.ts'
import { webhookNameOf } from '../../src/services/groups/port/name.ts'
import type { RecordState } from '../../src/services/groups/port/status.ts'
import { api, body } from '../api/client.ts'
import { useQuery, type Query } from '../api/hooks.ts'
import type { Schemas } from '../api/types.ts'
import { clusterNowMs } from './clock.ts'
import { ExactText } from './exact/exact-text.tsx'
import { durationText, UNKNOWN } from './format.ts'
import { groupLink, topicLink } from './links.ts'

const REFRESH_MS = 3_000
/** Each group takes one request. */
const GROUPS_MAX = 10
const TONES = { waiting: 'muted', running: '', delayed: 'attention', parked: 'trouble', finished: '' }

interface JobAddress {
  topic: string
  group: string
  /** Such as 0@17. */
  record: string
}

export function useJob(path: JobAddress) {
  const load = (signal: AbortSignal) =>
    body(api.GET('/v1/topics/{topic}/groups/{group}/records/{record}', { params: { path }, signal }))
  return useQuery(JSON.stringify(path), load, REFRESH_MS)
}

/** `deadLetters` links to those of the group. If it has any, a finished record may well have failed. */
export function JobState({
  query: { data: job, problem },
  deadLetters,
}: {
  query: Query<Schemas['JobStatus']>
  deadLetters: string | undefined
}) {
  if (problem !== undefined)
    return (
      <span class="faint" title={problem.detail}>
        {problem.code === 'record-not-in-group' ? 'Not in this group' : 'Unknown'}
      </span>
    )
  if (job === undefined) return <span class="faint">…</span>
  const { state, reason } = job
  return (
    <span class="job-state">
      <b class={TONES[state]}>{state[0]!.toUpperCase() + state.slice(1)}</b>
      <span class="muted">
        {detailOf(job)}
        {state === 'finished' && deadLetters && (
          <>
            , or moved to{' '}
            <a class="link" href={deadLetters}>
              the dead letters
            </a>
          </>
        )}
      </span>
      {reason && (
        <span class="job-error muted">
          <ExactText text={reason} />
        </span>
      )}
    </span>
  )
}

function detailOf(job: Schemas['JobStatus']): string {
  const { state, attempts, holder } = job
  if (state === 'waiting' || state === 'finished') return ''
  const { at, text } = timeOf(job, state, clusterNowMs())
  if (state === 'running')
    return `${at ? ` for ${text}` : ''}${holder ? ` at ${holder}` : ''}, attempt ${attempts}`
  const tried = attempts === 0 ? 'before any attempt' : `after ${plural(attempts, 'attempt')}`
  return state === 'parked' ? ` ${text}, ${tried}` : ` ${tried}, next ${text}`
}

/** The link to the dead letters with this key, if the group has a topic for them. */
export function deadLettersLink(group: Schemas['GroupStatus'] | undefined, key: string | undefined) {
  const topic = group?.config.deadLetterTopic
  return topic ? topicLink(topic, { key }) : undefined
}

type InGroupProps = JobAddress & { recordKey: string | undefined }

/** The part of a record's panel that has its state in each group. */
export function StatesInGroups(props: Omit<InGroupProps, 'group'>) {
  const { topic } = props
  const load = (signal: AbortSignal) =>
    body(api.GET('/v1/groups', { params: { query: { topic, limit: GROUPS_MAX } }, signal }))
  const { items = [], nextPageToken, incomplete } = useQuery(topic, load).data ?? {}
  if (items.length === 0) return null
  return (
    <dl class="record-facts record-groups">
      <dt>In its groups</dt>
      {items.map(({ name }) => (
        <StateInGroup key={name} {...props} group={name} />
      ))}
      {(nextPageToken ?? incomplete) && (
        <dd>
          <a class="link" href={topicLink(topic, { tab: 'groups' })}>
            Further groups
          </a>
        </dd>
      )}
    </dl>
  )
}

function StateInGroup({ topic, group, record, recordKey }: InGroupProps) {
  const query = useJob({ topic, group, record })
  const load = (signal: AbortSignal) =>
    body(api.GET('/v1/topics/{topic}/groups/{group}', { params: { path: { topic, group } }, signal }))
  const status = useQuery(query.data?.state === 'finished' ? group : undefined, load)
  return (
    <dd>
      <a class="link" href={groupLink(topic, group, { key: recordKey })} title={group}>
        {webhookNameOf(group) ?? group}
      </a>{' '}
      <JobState query={query} deadLetters={deadLettersLink(status.data, recordKey)} />
    </dd>
  )
}

/** The time of a record's state: a relative text such as "in 5 s", and the exact time behind it. */
export function timeOf(
  { leasedAt, nextAttemptAt, parkedAt }: Omit<Schemas['JobStatus'], 'state'>,
  state: RecordState,
  nowMs: number,
) {
  const at = leasedAt ?? nextAttemptAt ?? parkedAt
  if (at === undefined) return { at, text: state === 'delayed' ? 'after its key' : UNKNOWN }
  const pastMs = nowMs - Date.parse(at)
  const span = durationText(Math.max(1, Math.round(Math.abs(pastMs) / 1_000)) * 1_000)
  if (state === 'delayed') return { at, text: pastMs < 0 ? `in ${span}` : 'due now' }
  return { at, text: state === 'parked' ? `${span} ago` : span }
}
