import type { Problem } from '../../api/types.ts'
import { problemIn } from '../../api/problem.ts'
import type { Stream, StreamLink } from '../../api/stream-protocol.ts'
import { rasterType, textOf } from '../values/bytes.ts'
import { formatValue, HEAD_BYTES, type Block } from '../values/format.ts'
import { isContainer } from '../values/json.ts'
import { Tree, type Line } from '../values/tree.ts'
import type { Received } from './messages.ts'
import { Subscriptions, type Subscription } from './subscriptions.ts'

const RETRY_MS = 1_000
/** The lines of JSON that are shown at first, and that each request for more adds. */
const PAGE_LINES = 500

export interface RecordPosition {
  readonly partition: number
  readonly offset: number
}

export type Notation = 'json' | 'text' | 'hex' | 'image'

export interface Presentation {
  /** How to display the value: json, text, hex or image. A choice that does not suit the value is ignored. */
  readonly notation: string | undefined
  /** How often the user has asked for more of a large value. */
  readonly more: number
  /** The lines of JSON that the user has folded or unfolded. */
  readonly toggled: readonly number[]
}

export interface ShownRecord {
  readonly record: Received
  readonly notation: Notation
  /** The ways to show this value, the best one first. */
  readonly notations: readonly Notation[]
  readonly isWhole: boolean
  /** The formatted value is in `lines` for JSON, and in `blocks` for text and hex. */
  readonly lines: readonly Line[]
  readonly blocks: readonly Block[]
}

/**
 * Reads one record and formats it, away from the page's thread. It uses the socket, because a browser would change the
 * case of header names in an HTTP response.
 */
export function recordStream(
  request: RecordPosition & { readonly topic: string; readonly presentation: Presentation },
  link: StreamLink<ShownRecord | { readonly problem: Problem }>,
): Stream<Presentation> {
  const { topic, partition, offset } = request
  let { presentation } = request
  let tree: Tree | undefined
  const subscriptions = new Subscriptions(link)
  let subscription: Subscription | undefined
  let record: Received | undefined
  let retry: ReturnType<typeof setTimeout> | undefined
  const close = (): void => {
    clearTimeout(retry)
    subscription?.close()
  }
  const post = (): void => {
    if (record === undefined) return
    const { value } = record
    link.post(shown(record, presentation, () => (tree ??= new Tree(textOf(value)))))
  }
  /** Requests a missing record over HTTP, whose error says why it is gone. A subscription silently skips to the next record. */
  const explainGap = (): void =>
    void link
      .get(`/v1/topics/${topic}/partitions/${partition}/records/${offset}`)
      .catch((error: unknown) => link.post({ problem: problemIn(error) }))
  const start = (): void => {
    subscriptions.forget()
    close()
    if (record !== undefined) return
    const one = { topic, partitions: [partition], from: String(offset), credit: { records: 1, bytes: 1 } }
    subscription = subscriptions.open(one, (frame) => {
      if (frame.type === 'error') {
        link.post({ problem: frame.problem })
        if (frame.problem.retryable) retry = setTimeout(start, RETRY_MS)
      } else if (frame.type === 'records') {
        close()
        if (frame.records[0]?.offset === offset) record = frame.records[0]
        else explainGap()
        post()
      }
    })
  }
  return {
    start,
    close,
    onFrame: (frame, values, part) => subscriptions.receive(frame, values, part),
    onCommand(wanted) {
      presentation = wanted
      post()
    },
  }
}

function shown(
  record: Received,
  { more, toggled, ...wanted }: Presentation,
  treeOf: () => Tree,
): ShownRecord {
  const notations = notationsOf(record)
  const notation = notations.find((each) => each === wanted.notation) ?? notations[0]!
  const common = { record, notations, notation, isWhole: true, lines: [], blocks: [] }
  if (notation === 'image') return common
  if (notation !== 'json') {
    const isWhole = more > 0 || record.value.length <= HEAD_BYTES
    return {
      ...common,
      isWhole,
      blocks: formatValue(record.value, notation, isWhole ? Infinity : HEAD_BYTES),
    }
  }
  const lines: Line[] = []
  for (const line of treeOf().visible(toggled, more > 0)) {
    if (lines.length === PAGE_LINES * (more + 1)) return { ...common, lines, isWhole: false }
    lines.push(line)
  }
  return { ...common, lines, isWhole: more > 0 || !treeOf().hasLongString }
}

function notationsOf({ form, value }: Received): Notation[] {
  if (form === 'json' || (form === 'text' && isContainer(textOf(value)))) return ['json', 'text', 'hex']
  if (form === 'text') return ['text', 'hex']
  return rasterType(value) === undefined ? ['hex'] : ['image', 'hex']
}

declare module '../../api/stream-protocol.ts' {
  interface StreamKinds {
    record: typeof recordStream
  }
}
