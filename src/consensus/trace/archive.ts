import { EVENT_NUMBERS } from './packed.ts'
import { ARCHIVED_EVENTS_MAX, type Tracer } from './tracer.ts'

/** A pause longer than this separates the events of one election or catch-up from those of the next. */
export const QUIET_MS = 3_000

export const CHAPTERS_MAX = 32
/** The most events kept of one election or catch-up. Beyond this the middle is dropped: the start and the end say the most. */
const RARE_EVENTS_MAX = 96
const ROUTINE_EVENTS_MAX = 64

/** The packed events of one replica around an election or a catch-up. */
export interface Chapter {
  readonly id: number
  /** The archive's change counter at the time when these events last changed. */
  version: number
  rare: readonly number[]
  /** The last accepts before a change of role, and the first ones after it. */
  routine: readonly number[]
}

/** Keeps the elections and catch-ups of one replica, where the traffic of other groups cannot overwrite them. */
export class Archive {
  readonly #tracer: Tracer
  #chapters: Chapter[] = []
  /** The events of the last election that this replica took part in. */
  #election: Chapter | undefined
  #openUntilMs = -Infinity
  #version = 0

  constructor(tracer: Tracer) {
    this.#tracer = tracer
  }

  get version(): number {
    return this.#version
  }

  changedSince(version: number): readonly Chapter[] {
    return this.#chapters.filter((chapter) => chapter.version > version).map((chapter) => ({ ...chapter }))
  }

  addRare(numbers: readonly number[], atMs: number): void {
    if (atMs > this.#openUntilMs) this.#open()
    this.#openUntilMs = atMs + QUIET_MS
    this.#add('rare', numbers, RARE_EVENTS_MAX)
  }

  addRoutine(numbers: readonly number[]): void {
    this.#add('routine', numbers, ROUTINE_EVENTS_MAX)
  }

  /** Marks the newest `Chapter` as the last election, which is never evicted. Call after the first event of a leader change. */
  markElection(): void {
    this.#election = this.#chapters.at(-1)
  }

  /** Ends the current `Chapter`, so that the next election or catch-up event starts a new one. */
  close(): void {
    this.#openUntilMs = -Infinity
  }

  clear(): void {
    this.#keep(() => false)
    this.close()
  }

  #open(): void {
    const isTight = this.#tracer.archivedCount > ARCHIVED_EVENTS_MAX
    const first = this.#chapters.length - (isTight ? 0 : CHAPTERS_MAX - 1)
    this.#keep((chapter, index) => index >= first || chapter === this.#election)
    this.#chapters.push({ id: this.#version, version: 0, rare: [], routine: [] })
  }

  #keep(isKept: (chapter: Chapter, index: number) => boolean): void {
    for (const [index, chapter] of this.#chapters.entries()) {
      const count = (chapter.rare.length + chapter.routine.length) / EVENT_NUMBERS
      if (!isKept(chapter, index)) this.#tracer.archivedCount -= count
    }
    this.#chapters = this.#chapters.filter(isKept)
  }

  #add(list: 'rare' | 'routine', added: readonly number[], countMax: number): void {
    const chapter = this.#chapters.at(-1)
    if (chapter === undefined) return
    chapter.version = ++this.#version
    // Unlike `push`, `concat` reserves no spare capacity, which matters with thousands of replicas.
    const numbers = chapter[list].concat(added)
    const excess = numbers.length - countMax * EVENT_NUMBERS
    if (excess > 0) numbers.splice((countMax / 2) * EVENT_NUMBERS, excess)
    this.#tracer.archivedCount += (numbers.length - chapter[list].length) / EVENT_NUMBERS
    chapter[list] = numbers
  }
}
