import { Grid } from './grid.ts'
import {
  boxAround,
  LabelSpace,
  LINE_HEIGHT,
  placesBeside,
  placesOn,
  pointOn,
  textWidth,
  type Box,
  type Line,
  type Place,
} from './labels.ts'
import { groupSiblings, type Item, type LaneSpan, type Scene } from './scene.ts'

export interface Label extends Place {
  readonly text: string
  readonly style: 'title' | 'detail' | 'time' | 'message' | 'mark' | 'trouble'
  readonly item?: Item
}

/** A diagram item and its position. An event marker's line is a single point, unless it spans all brokers' timelines. */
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

export const SYNC_THICKNESS = 14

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
      ...shapes.flatMap((shape) => solidOf(shape, isVertical)),
      // Labels may cross the brokers' timelines only in a vertical diagram, because on a phone they do not fit between them.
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
    folds: grid.scale.folds.map((fold) => grid.acrossLanes(grid.along((fold.fromMs + fold.toMs) / 2))),
    shapes,
    labels: [
      ...phaseLabels(scene, grid, space),
      ...markLabels(shapes, grid, space),
      ...arrowLabels(shapes, grid, space),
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
  // A lost message ends in a cross: at the network split that stopped it, or else just before the receiver's timeline.
  const split = splits.find(
    ({ broker, fromMs, toMs }) =>
      fromMs <= item.toMs &&
      toMs >= item.fromMs &&
      broker >= Math.min(item.from, item.to) &&
      broker < Math.max(item.from, item.to),
  )
  if (split === undefined) return [line[0], pointOn(line, 1 - (0.3 * grid.laneGap) / Math.abs(to - from))]
  // The farther the receiver is beyond the network split, the earlier the arrow ends, so that the lost-message crosses stay apart.
  const stop = grid.across(split.broker, 0.5)
  const along = grid.along(item.toMs) - 11 * Math.floor(Math.abs(to - stop) / grid.laneGap)
  return [line[0], grid.point(Math.max(along, grid.along(item.fromMs)), stop)]
}

/** The rectangle that represents a disk write. */
export function blockOf(line: Line, isVertical: boolean): Box {
  const { x, y, width, height } = boxAround(line, 0)
  return isVertical
    ? { x: x - SYNC_THICKNESS / 2, y, width: SYNC_THICKNESS, height: Math.max(4, height) }
    : { x, y: y - SYNC_THICKNESS / 2, width: Math.max(4, width), height: SYNC_THICKNESS }
}

function solidOf({ item, line }: Shape, isVertical: boolean): Box[] {
  if (item.kind === 'sync') return [blockOf(line, isVertical)]
  if (item.kind === 'arrow') return [boxAround([line[1], line[1]], item.isLost ? 8 : 3)]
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
    const around = (item.broker === undefined ? [1, -15] : [-23.5, 10]).flatMap((down) =>
      [-width / 2, -6, 6 - width, 9, -9 - width].map((right) => box(x + right, y + down, width)),
    )
    const places = grid.isVertical ? [...beside, ...around] : around
    return label(space.take(places, 3), item.label, item.kind === 'down' ? 'trouble' : 'mark', item)
  })
}

function arrowLabels(shapes: readonly Shape[], { isVertical }: Grid, space: LabelSpace): Label[] {
  const lines = new Map(shapes.map(({ item, line }) => [item, line]))
  const labels: Label[] = []
  let open = groupSiblings(shapes.map(({ item }) => item).filter((item) => item.kind === 'arrow'))
  // Place the widest labels first, because they fit in the fewest positions. In a horizontal diagram, a first pass places the labels that
  // can avoid all lines, and a second pass places the rest.
  open.sort(([a], [b]) => b.label.length - a.label.length)
  for (const crossingsMax of isVertical ? [5] : [0, 5]) {
    open = open.filter((group) => {
      const [first] = group
      // Prefer positions on the label's own arrow: if some line has to cross the label, that one misleads least.
      const places = [placesOn, placesBeside].flatMap((placesOf) =>
        group.flatMap((arrow) => placesOf(lines.get(arrow)!, textWidth(first.label))),
      )
      const place = space.take(places, crossingsMax)
      labels.push(...label(place, first.label, first.isLost ? 'trouble' : 'message', first))
      return place === undefined
    })
  }
  return labels
}

/** The labels of the time axis, at phases and milestones. A vertical diagram (on a phone) has no space for them. */
function timeLabels(scene: Scene, grid: Grid, space: LabelSpace): Label[] {
  if (grid.isVertical) return []
  const originMs = scene.originMs ?? Math.min(scene.toMs, ...scene.items.map((item) => item.fromMs))
  const milestones = scene.items.filter((item) => item.kind === 'milestone')
  const times = [...scene.phases, ...milestones].map(({ fromMs }) => fromMs)
  return [...new Set([originMs, ...times, scene.toMs])]
    .filter((ms) => ms >= originMs)
    .flatMap((ms) => {
      const text =
        ms === originMs
          ? '0'
          : `${Number((ms - originMs).toFixed(ms - originMs < 10 ? 1 : 0)).toLocaleString('en')} ms`
      const width = textWidth(text)
      const x = Math.min(grid.along(ms) - width / 2, grid.length - width)
      return label(space.take([box(x, grid.far + 4, width)], Infinity), text, 'time')
    })
}
