import { textWidth, type Line, type Point } from './labels.ts'
import type { Phase } from './phases.ts'
import { groupSiblings, type Arrow, type LaneSpan, type Scene } from './scene.ts'
import { timeScale, type TimeScale } from './time-scale.ts'

/** Below this width in pixels, the diagram is vertical: time runs down instead of to the right. */
const VERTICAL_BELOW = 560
/** The width in pixels of the column of broker badges beside a horizontal diagram. */
const HEAD_SIZE = 36
const MARGIN = 24
/** Room for the label of the last arrow. */
const END_MARGIN = 44

/** Converts diagram coordinates to x and y. `along` follows the time axis, and `across` crosses the lanes (one line per broker). */
export class Grid {
  readonly isVertical: boolean
  readonly scale: TimeScale
  readonly length: number
  /** The two edges of the area with the brokers' timelines, measured at a right angle to the time axis. */
  readonly near: number
  readonly far: number
  readonly laneGap: number
  readonly #brokers: readonly number[]
  readonly #firstLane: number

  constructor(scene: Scene, width: number) {
    const gaps = Math.max(1, scene.brokers.length - 1)
    const isVertical = width < VERTICAL_BELOW
    this.isVertical = isVertical
    this.#brokers = scene.brokers
    this.near = isVertical ? 0 : 42
    this.#firstLane = isVertical ? 104 : 76
    this.laneGap = isVertical ? (width - 104 - 30) / gaps : Math.max(52, Math.min(88, 260 / gaps))
    this.far = isVertical ? width : this.across(scene.brokers.at(-1) ?? 0) + 34
    const departures = new Set(scene.items.map((item) => item.fromMs)).size
    const room = isVertical ? 320 : width - HEAD_SIZE
    this.scale = timeScale({
      spans: [...scene.items, ...scene.phases.map(({ fromMs }) => ({ fromMs, toMs: fromMs }))],
      minimums: scene.phases.map((phase) => ({
        ...phase,
        length: isVertical ? 40 : widthOfPhase(phase, scene),
      })),
      length: room - MARGIN - END_MARGIN,
      busyLengthMin: departures * (isVertical ? 28 : 24),
    })
    this.length = Math.max(room, Math.floor(this.scale.length + MARGIN + END_MARGIN))
  }

  along(ms: number): number {
    if (!Number.isFinite(ms)) return ms < 0 ? 0 : this.length
    return MARGIN + this.scale.at(ms)
  }

  /** The position of a broker's timeline, at a right angle to the time axis. A `shift` of 0.5 is halfway to the next broker's. */
  across(broker: number, shift = 0): number {
    return this.#firstLane + (Math.max(0, this.#brokers.indexOf(broker)) + shift) * this.laneGap
  }

  point(along: number, across: number): Point {
    return this.isVertical ? { x: across, y: along } : { x: along, y: across }
  }

  onLane({ broker, fromMs, toMs }: LaneSpan, shift = 0): Line {
    const across = this.across(broker, shift)
    return [this.point(this.along(fromMs), across), this.point(this.along(toMs), across)]
  }

  acrossLanes(along: number): Line {
    return [
      this.point(along, this.#firstLane - 16),
      this.point(along, this.across(this.#brokers.at(-1) ?? 0) + 16),
    ]
  }
}

/** The width that a phase needs for its title, and for the labels of its messages side by side. */
function widthOfPhase({ title, fromMs, toMs }: Phase, { items }: Scene): number {
  const arrows = items.filter(
    (item): item is Arrow => item.kind === 'arrow' && item.fromMs >= fromMs && item.fromMs < toMs,
  )
  const labels = groupSiblings(arrows).reduce((sum, [first]) => sum + textWidth(first.label), 0)
  return Math.max(textWidth(title, true) + 14, labels * 0.9)
}
