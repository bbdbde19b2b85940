import { align, byTime } from './align.ts'
import { CHAPTERS_MAX, type Chapter } from './archive.ts'
import { complete } from './complete.ts'
import { latestSlotEpisode, rareEpisodes, slotEpisode } from './episodes.ts'
import type { Episode, TraceEvent } from './event.ts'
import { EVENT_NUMBERS, unpack } from './packed.ts'
import { GROUP_EVENTS_PER_SECOND, type TraceReport, type TraceRequest } from './recorder.ts'

/** How many past elections, and how many past catch-ups, a client gets when it starts to watch a trace. */
const HISTORY_MAX = 16
/** Extra tolerance when aligning the brokers' clocks, for their drift since an event was recorded. */
const DRIFT_MS = 5

/** A replica's report, with the readings that relate its clock to the collector's. */
export interface TimedReport extends TraceReport {
  /** Changes when the replica's process restarts. */
  readonly bootId: string
  /** The time of the report on the replica's clock. */
  readonly nowMs: number
}

interface Source {
  readonly bootId: string
  request: TraceRequest
  shiftMs: number
  roundTripMs: number
  recent: readonly number[]
  readonly aroundSlot: readonly number[]
  readonly chapters: Map<number, Chapter>
}

/** Merges the trace reports of a group's replicas for one watching client, into `Episode`s (slots, elections, catch-ups) on one clock. */
export class Collector {
  readonly #sources = new Map<number, Source>()
  /** The size of each election and catch-up when it was last returned. It is returned again only if it has grown. */
  #sizes = new Map<string, number>()
  readonly #wantedSlot: number | undefined
  #wantedSize = 0
  #hasNewChapters = false
  #live: Episode | undefined

  constructor(wantedSlot?: number) {
    this.#wantedSlot = wantedSlot
  }

  requestFor(broker: number): TraceRequest {
    return this.#sources.get(broker)?.request ?? { position: 0, version: 0, slot: this.#wantedSlot }
  }

  /** The report was requested at `askedAtMs` and arrived at `nowMs`. */
  add(broker: number, report: TimedReport, askedAtMs: number, nowMs: number): void {
    const { bootId, position, version, aroundSlot } = report
    const known = this.#sources.get(broker)
    // The broker has restarted, so the trace position in the request referred to its old process. Drop the report and start over.
    if (known !== undefined && known.bootId !== bootId) return void this.#sources.delete(broker)
    const request = { position, version }
    const source: Source = known ?? {
      bootId,
      request,
      shiftMs: 0,
      roundTripMs: Infinity,
      recent: [],
      aroundSlot,
      chapters: new Map(),
    }
    this.#sources.set(broker, source)
    source.request = request
    // The fastest round trip gives the best estimate of the broker's clock offset. Raise the best time so far by 5% per report, so that a
    // newer sample eventually replaces it and the estimate follows clock drift.
    source.roundTripMs *= 1.05
    if (nowMs - askedAtMs <= source.roundTripMs) {
      source.roundTripMs = nowMs - askedAtMs
      source.shiftMs = (askedAtMs + nowMs) / 2 - report.nowMs
    }
    source.recent = [...source.recent, ...report.recent].slice(-2 * GROUP_EVENTS_PER_SECOND * EVENT_NUMBERS)
    for (const chapter of report.chapters) source.chapters.set(chapter.id, chapter)
    for (const id of [...source.chapters.keys()].slice(0, -CHAPTERS_MAX)) source.chapters.delete(id)
    this.#hasNewChapters ||= report.chapters.length > 0
  }

  /** The elections and catch-ups that are new, or have more events than before. */
  takeRare(): Episode[] {
    if (!this.#hasNewChapters) return []
    this.#hasNewChapters = false
    const list = (name: 'rare' | 'routine') =>
      this.#events(({ chapters }) => [...chapters.values()].flatMap((chapter) => chapter[name]))
    const rare = new Set(list('rare'))
    const aligned = [...this.#align([...rare, ...list('routine')])]
    const all = rareEpisodes(
      aligned.flatMap(([event, copy]) => (rare.has(event) ? copy : [])),
      aligned.map(([, copy]) => copy),
    )
    const latest = (kind: Episode['kind']) =>
      all.filter((episode) => episode.kind === kind).slice(-HISTORY_MAX)
    const before = this.#sizes
    this.#sizes = new Map([...before].slice(-8 * HISTORY_MAX))
    const kept = new Set([...latest('election'), ...latest('catch-up')])
    return all.flatMap((episode) => {
      const key = episode.kind === 'election' ? episode.ballot : `${episode.replica}:${episode.slot}`
      const size = episode.events.length + (episode.kind === 'catch-up' ? lastSlotOf(episode) : 0)
      if (!kept.has(episode) || size <= (before.get(key) ?? 0)) return []
      this.#sizes.set(key, size)
      const events = complete(episode.events)
      return events.length > 0 ? { ...episode, events } : []
    })
  }

  /** The events of the slot that the client asked for, and those of one recent slot. Each is returned only if there is news. */
  takeSlots(): Episode[] {
    const events = this.#events(({ recent, chapters }) => [
      ...recent,
      ...([...chapters.values()].at(-1)?.rare ?? []),
    ])
    const wanted = this.#takeWanted(events)
    const last = this.#live
    const live = latestSlotEpisode(events, last?.slot ?? 0) ?? (last && slotEpisode(events, last.slot!))
    if (live === undefined || (live.slot === last?.slot && live.events.length <= last!.events.length))
      return wanted
    this.#live = live
    return [...wanted, this.#finished(live)]
  }

  #takeWanted(recent: readonly TraceEvent[]): Episode[] {
    const slot = this.#wantedSlot
    if (slot === undefined) return []
    const [best] = [this.#events(({ aroundSlot }) => aroundSlot), recent]
      .flatMap((events) => slotEpisode(events, slot) ?? [])
      .sort((a, b) => b.events.length - a.events.length)
    if (best === undefined || best.events.length <= this.#wantedSize) return []
    this.#wantedSize = best.events.length
    return [this.#finished(best)]
  }

  /** Unpacks the selected events of all replicas in time order. Removes duplicates, as a replica can report an event in several lists. */
  #events(numbersOf: (source: Source) => readonly number[]): TraceEvent[] {
    const events = [...this.#sources].flatMap(([broker, source]) =>
      unpack(numbersOf(source), broker, source.shiftMs),
    )
    return byTime([...new Map(events.map((event) => [Object.values(event).join(), event])).values()])
  }

  #align(events: readonly TraceEvent[]): Map<TraceEvent, TraceEvent> {
    const roundTrips = [...this.#sources.values()].map(({ roundTripMs }) => roundTripMs)
    return align(events, Math.max(...roundTrips) + DRIFT_MS)
  }

  #finished(path: Episode): Episode {
    return { ...path, events: complete([...this.#align(path.events).values()]) }
  }
}

/** The highest slot in the events. It shows the progress of a long catch-up, whose number of archived events is capped. */
function lastSlotOf({ events }: Episode): number {
  return Math.max(0, ...events.map((event) => ('lastSlot' in event ? event.lastSlot : 0)))
}
