import { PREFIX } from '../api/prefix.ts'

export const ROOT = `${PREFIX}/console/`

/** The state of a screen, such as its filter. It goes into the fragment, which no server or proxy sees. */
export type View = Readonly<Record<string, string | number | undefined>>

/** `#at=2:6302&filter=delay>60`, or an empty string. Escapes only what must be escaped, to stay readable. */
export function fragmentOf(view: View): string {
  const pairs = Object.entries(view).flatMap(([name, value]) =>
    value === undefined || value === ''
      ? []
      : `${name}=${String(value).replace(/[%&#+\s]/g, encodeURIComponent)}`,
  )
  return pairs.length === 0 ? '' : `#${pairs.join('&')}`
}

const link = (view: View, ...segments: (string | number)[]): string =>
  ROOT + segments.map(encodeURIComponent).join('/') + fragmentOf(view)

export const topicLink = (topic: string, view: View = {}): string => link(view, 'topics', topic)
export const partitionLink = (topic: string, partition: number, view: View = {}): string =>
  link(view, 'topics', topic, partition)
export const recordLink = (topic: string, partition: number | string, offset: number | string): string =>
  topicLink(topic, { at: `${partition}:${offset}` })
export const groupLink = (topic: string, group: string, view: View = {}): string =>
  link(view, 'groups', topic, group)
export const transactionsLink = (topic?: string): string => link({ topic }, 'transactions')
/** A page of the manual, such as `groups#retries`. */
export const docsLink = (page: string): string => `${PREFIX}/docs/${page}`
export const brokerLink = (broker: string | number): string => link({}, 'brokers', broker)
