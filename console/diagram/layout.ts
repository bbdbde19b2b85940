import {
  boxAround,
  LabelSpace,
  LINE_HEIGHT,
  placesBeside,
  pointOn,
  textWidth,
  type Box,
  type Line,
  type Place,
  type Point,
} from './labels.ts'
import type { Arrow, Item, LaneSpan, Scene } from './scene.ts'
import { timeScale, type TimeScale } from './time-scale.ts'

export interface Label extends Place {
  readonly text: string
  readonly style: 'title' | 'detail' | 'time' | 'message' | 'mark' | 'trouble'
  readonly item?: Item
}

/** An item and where it is. Both ends of a mark's line are equal, unless it runs across all lanes. */
export interface Shape {
  readonly item: Item
  readonly line: Line
}

export interface Layout {
  /** Time runs down instead of to the right. */
  readonly isVertical: boolean
  readonly width: number
  readonly height: number
  /** The position of a time along the time axis. */
  readonly along: (ms: number) => number
  readonly lanes: readonly { readonly broker: number; readonly across: number; readonly line: Line }[]
  readonly leads: readonly { readonly broker: number; readonly line: Line }[]
  readonly outages: readonly Line[]
  readonly splits: readonly Line[]
  /** The backgrounds of every second phase. */
  readonly bands: readonly Box[]
  readonly folds: readonly Line[]
  readonly shapes: readonly Shape[]
  readonly labels: readonly Label[]
}

/** Below this width, time runs down. */
const VERTICAL_BELOW = 560
/** The room that the lanes' badges take beside a horizontal diagram. */
const HEAD_SIZE = 36
export const SYNC_THICKNESS = 14
const MARGIN = 24
/** Room for the label of the last arrow. */
const END_MARGIN = 44

/** Turns positions along the time axis and across the lanes into points. */
class Grid {
  readonly isVertical: boolean
  readonly scale: TimeScale
  readonly length: number
  /** Where the area of the lanes begins and ends, across them. */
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
        length: isVertical ? 40 : textWidth(phase.title, true) + 14,
      })),
      length: room - MARGIN - END_MARGIN,
      busyLengthMin: departures * (isVertical ? 24 : 27),
    })
    this.length = Math.max(room, Math.floor(this.scale.length + MARGIN + END_MARGIN))
  }

  along(ms: number): number {
    if (!Number.isFinite(ms)) return ms < 0 ? 0 : this.length
    return MARGIN + this.scale.at(ms)
  }

  /** `shift` moves the position by that part of the way to the next lane. */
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

/** The geometry of a scene in a space that is `width` pixels wide. The result can be longer, and then scrolls. */
export function layoutOf(scene: Scene, width: number): Layout {
  const grid = new Grid(scene, width)
  const { isVertical, length } = grid
  const size = grid.point(length, isVertical ? width : grid.far + 20)
  const lanes = scene.brokers.map((broker) => ({
    broker,
    across: grid.across(broker),
    line: grid.onLane({ broker, fromMs: -Infinity, toMs: Infinity }),
  }))
  const fromEdge = (span: LaneSpan): Line =>
    grid.onLane(span.fromMs < scene.fromMs ? { ...span, fromMs: -Infinity } : span)
  const shapes = scene.items.map((item) => ({ item, line: lineOf(item, grid, scene.splits ?? []) }))
  const splits = (scene.splits ?? []).map((split) => grid.onLane(split, 0.5))
  const space = new LabelSpace(
    { x: 0, y: 0, width: size.x, height: size.y },
    [
      ...shapes.flatMap(solidOf),
      // A label may cross a vertical lane, because the lanes of a phone are closer than a label is wide.
      ...(isVertical ? [] : lanes.map(({ line }) => boxAround(line, 3))),
    ],
    [...shapes.map(({ line }) => line), ...(isVertical ? lanes.map(({ line }) => line) : []), ...splits],
  )
  return {
    isVertical,
    width: size.x,
    height: size.y,
    along: (ms) => grid.along(ms),
    lanes,
    leads: scene.leads.map((lead) => ({ broker: lead.broker, line: fromEdge(lead) })),
    outages: scene.outages.map(fromEdge),
    splits,
    bands: scene.phases
      .filter((_, index) => index % 2 === 1)
      .map(({ fromMs, toMs }) =>
        boxAround([grid.point(grid.along(fromMs), grid.near), grid.point(grid.along(toMs), grid.far)], 0),
      ),
    folds: grid.scale.folds.map((fold) => grid.acrossLanes(MARGIN + fold.at)),
    shapes,
    labels: [
      ...phaseLabels(scene, grid, space),
      ...markLabels(shapes, grid, space),
      ...arrowLabels(shapes, space),
      ...timeLabels(scene, grid, space),
    ],
  }
}

function lineOf(item: Item, grid: Grid, splits: readonly LaneSpan[]): Line {
  if (item.kind !== 'arrow') {
    const { broker, fromMs, toMs } = item
    return broker === undefined ? grid.acrossLanes(grid.along(fromMs)) : grid.onLane({ broker, fromMs, toMs })
  }
  const [from, to] = [grid.across(item.from), grid.across(item.to)]
  const clearance = Math.sign(to - from) * (SYNC_THICKNESS / 2 + 1)
  const line: Line = [
    grid.point(grid.along(item.fromMs), from + clearance),
    grid.point(grid.along(item.toMs), to - clearance),
  ]
  if (!item.isLost) return line
  // The cross goes on the split that stopped the message, or else into the last gap before the receiver.
  const split = splits.find(
    ({ broker, fromMs, toMs }) =>
      fromMs <= item.toMs &&
      toMs >= item.fromMs &&
      broker >= Math.min(item.from, item.to) &&
      broker < Math.max(item.from, item.to),
  )
  if (split === undefined) return [line[0], pointOn(line, 1 - (0.3 * grid.laneGap) / Math.abs(to - from))]
  // Messages to brokers that are farther beyond the split end earlier, so that their crosses stay apart.
  const stop = grid.across(split.broker, 0.5)
  const along = grid.along(item.toMs) - 11 * Math.floor(Math.abs(to - stop) / grid.laneGap)
  return [line[0], grid.point(Math.max(along, grid.along(item.fromMs)), stop)]
}

function solidOf({ item, line }: Shape): Box[] {
  if (item.kind === 'arrow') return [boxAround([line[1], line[1]], item.isLost ? 5 : 3)]
  return item.broker === undefined ? [] : [boxAround(line, SYNC_THICKNESS / 2 + 1)]
}

function box(x: number, y: number, width: number): Box {
  return { x, y, width, height: LINE_HEIGHT }
}

function label(place: Place | undefined, text: string, style: Label['style'], item?: Item): Label[] {
  return place === undefined
    ? []
    : [
        {
          anchor: style === 'title' || style === 'detail' ? 'start' : 'middle',
          ...place,
          text,
          style,
          ...(item && { item }),
        },
      ]
}

function phaseLabels({ phases }: Scene, grid: Grid, space: LabelSpace): Label[] {
  return phases.flatMap(({ title, detail, fromMs, toMs }, index) => {
    const start = grid.along(fromMs)
    const end = index === phases.length - 1 ? grid.length : grid.along(toMs)
    const [x, y, room] = grid.isVertical ? [6, start + 4, 88] : [start + 6, 4, end - start - 8]
    const fits = textWidth(detail) <= room
    return [
      ...label(space.take([box(x, y, textWidth(title, true))], Infinity), title, 'title'),
      ...label(
        fits ? space.take([box(x, y + 16, textWidth(detail))], Infinity) : undefined,
        detail,
        'detail',
      ),
    ]
  })
}

function markLabels(shapes: readonly Shape[], grid: Grid, space: LabelSpace): Label[] {
  return shapes.flatMap(({ item, line }) => {
    if (item.kind === 'arrow' || item.kind === 'sync') return []
    const width = textWidth(item.label, true)
    const [, { x, y }] = line
    const beside = [box(x + 11, y - 7, width), box(x - 11 - width, y - 7, width)]
    const around = (item.broker === undefined ? [1, -15] : [-25, 11]).flatMap((down) =>
      [-width / 2, -6, 6 - width, 9, -9 - width].map((right) => box(x + right, y + down, width)),
    )
    const places = grid.isVertical ? [...beside, ...around] : around
    return label(space.take(places, 3), item.label, item.kind === 'down' ? 'trouble' : 'mark', item)
  })
}

/** Equal messages that travel at about the same time are labelled once. */
function arrowLabels(shapes: readonly Shape[], space: LabelSpace): Label[] {
  const groups: { readonly first: Arrow; readonly lines: Line[] }[] = []
  for (const { item, line } of shapes) {
    if (item.kind !== 'arrow') continue
    const group = groups.findLast(({ first }) => isSibling(first, item))
    if (group === undefined) groups.push({ first: item, lines: [line] })
    else group.lines.push(line)
  }
  const placed = new Map<(typeof groups)[number], Place | undefined>()
  // Labels that can stay clear of all lines go first, so that no other label takes their place.
  for (const crossingsMax of [0, 2, 5]) {
    for (const group of groups) {
      if (placed.get(group) !== undefined) continue
      const places = group.lines.flatMap((line) => placesBeside(line, textWidth(group.first.label)))
      placed.set(group, space.take(places, crossingsMax))
    }
  }
  return groups.flatMap((group) => {
    const { first } = group
    return label(placed.get(group), first.label, first.isLost ? 'trouble' : 'message', first)
  })
}

function isSibling(a: Arrow, b: Arrow): boolean {
  const isTogether = b.fromMs <= a.toMs + (a.toMs - a.fromMs) / 2
  return a.label === b.label && a.isLost === b.isLost && isTogether
}

/** The times of phases and milestones, below the lanes. A phone has no room for these. */
function timeLabels(scene: Scene, grid: Grid, space: LabelSpace): Label[] {
  if (grid.isVertical) return []
  const originMs = scene.items.reduce((earliest, item) => Math.min(earliest, item.fromMs), scene.toMs)
  const milestones = scene.items.filter((item) => item.kind === 'milestone')
  const times = [...scene.phases, ...milestones].map(({ fromMs }) => fromMs)
  return [...new Set([originMs, ...times, scene.toMs])].flatMap((ms) => {
    const text =
      ms === originMs
        ? '0'
        : `${Number((ms - originMs).toFixed(ms - originMs < 10 ? 1 : 0)).toLocaleString('en')} ms`
    const width = textWidth(text)
    const x = Math.min(grid.along(ms) - width / 2, grid.length - width)
    return label(space.take([box(x, grid.far + 4, width)], Infinity), text, 'time')
  })
}
