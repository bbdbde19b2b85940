import type {
  GroupPartitionStatus,
  GroupStatus,
  GroupSummary,
  GroupTotals,
} from '../../services/groups/port/status.ts'
import { TOPIC_NAME, TOPIC_NAME_HINT } from '../../base/topic.ts'
import { CommandError, EXIT } from '../process/errors.ts'
import { call, NoResponseError } from '../client/errors.ts'
import { itemSources, memberSources } from '../../base/codec/json-syntax.ts'
import { topicPath } from '../client/calls.ts'

export interface GroupName {
  readonly topic: string
  readonly name: string
}

// The fields of the API's responses that the commands use.

export type GroupInfoJson = Pick<GroupStatus, 'mode' | 'config'>
export type GroupSummaryJson = Omit<GroupSummary, 'usedAtMs' | 'longestRunning'> & { readonly usedAt: string }
export interface GroupListJson {
  readonly items: readonly GroupSummaryJson[]
  readonly totals: GroupTotals
  readonly incomplete?: boolean
}
export type GroupStatusJson = Omit<
  GroupStatus,
  'id' | 'coordinator' | 'revision' | 'usedAtMs' | 'partitions' | 'longestRunning'
> & {
  readonly longestRunning?: { readonly record: string; readonly runningMs: number; readonly holder?: string }
  readonly partitions: readonly Omit<GroupPartitionStatus, 'oldestAtMs'>[]
}

export type RecordJson = Readonly<
  Record<'partition' | 'offset' | 'attempts', number> &
    Partial<Record<'trimmed' | 'hidden', boolean>> &
    Partial<Record<'reason' | 'holder' | 'leasedAt' | 'nextAttemptAt' | 'parkedAt', string>>
>

export interface SeekJson {
  readonly positions: readonly Readonly<Record<'partition' | 'before' | 'after' | 'records', number>>[]
  readonly withinMs: number
}

export function groupPath({ topic, name }: GroupName, ...below: readonly string[]): string {
  // A URL resolves `..` even if it is percent-encoded, so such a name would address another resource.
  const invalid = [topic, name, ...below].find((segment) => !TOPIC_NAME.test(segment))
  if (invalid !== undefined)
    throw new CommandError(EXIT.usage, `'${invalid}' is not a valid name.`, { hint: TOPIC_NAME_HINT })
  return [topicPath(topic), 'groups', name, ...below].join('/')
}

/** The items of all pages of a list, as JSON source text, so that the values of records stay exact. */
export async function* listItems(
  url: string,
  path: string,
  parameters: Record<string, string> = {},
  onIncomplete?: () => void,
): AsyncGenerator<string> {
  const query = new URLSearchParams(parameters)
  for (;;) {
    const response = await call(url, `${path}?${query.toString()}`)
    const { text, nextPageToken, incomplete } = await readPage(url, response)
    if (incomplete === true) onIncomplete?.()
    yield* itemSources(memberSources(text).get('items') ?? '[]')
    if (nextPageToken === undefined) return
    query.set('pageToken', nextPageToken)
  }
}

async function readPage(url: string, response: Response) {
  try {
    const text = await response.text()
    const { nextPageToken, incomplete } = JSON.parse(text) as { nextPageToken?: string; incomplete?: boolean }
    return { text, nextPageToken, incomplete }
  } catch (error) {
    throw new NoResponseError(url, error)
  }
}
