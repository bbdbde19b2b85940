export interface Point {
  readonly x: number
  readonly y: number
}

export interface Box extends Point {
  readonly width: number
  readonly height: number
}

/** A box that can hold a label. The text is usually narrower, and `anchor` aligns it within the box. */
export interface Place extends Box {
  readonly anchor?: 'start' | 'middle' | 'end'
}

export type Line = readonly [Point, Point]

export const LINE_HEIGHT = 14
/** A line within this many pixels of a label could be mistaken for the line that the label describes. */
const NEAR = 18

/** Estimates the width of 12 px text, generously enough for the usual system fonts. */
export function textWidth(text: string, isBold = false): number {
  let width = 0
  for (const letter of text) width += /[ijlftr .,:]/.test(letter) ? 4.2 : /[mw…]/.test(letter) ? 11 : 7.4
  return isBold ? width * 1.08 : width
}

export function overlaps(a: Box, b: Box): boolean {
  return a.x < b.x + b.width && b.x < a.x + a.width && a.y < b.y + b.height && b.y < a.y + a.height
}

/** Wider by `margin` on both sides. */
function grown(box: Box, margin: number): Box {
  return { ...box, x: box.x - margin, width: box.width + 2 * margin }
}

function boundsOf(boxes: readonly Box[]): Box {
  const from = { x: Math.min(...boxes.map(({ x }) => x)), y: Math.min(...boxes.map(({ y }) => y)) }
  const to = {
    x: Math.max(...boxes.map(({ x, width }) => x + width)),
    y: Math.max(...boxes.map(({ y, height }) => y + height)),
  }
  return boxAround([from, to], 0)
}

export function boxAround([a, b]: Line, margin: number): Box {
  const [x, y] = [Math.min(a.x, b.x) - margin, Math.min(a.y, b.y) - margin]
  return { x, y, width: Math.abs(a.x - b.x) + 2 * margin, height: Math.abs(a.y - b.y) + 2 * margin }
}

export function pointOn([a, b]: Line, part: number): Point {
  return { x: a.x + (b.x - a.x) * part, y: a.y + (b.y - a.y) * part }
}

function crosses([a, b]: Line, { x, y, width, height }: Box): boolean {
  if (Math.max(a.x, b.x) < x || Math.min(a.x, b.x) > x + width) return false
  if (Math.max(a.y, b.y) < y || Math.min(a.y, b.y) > y + height) return false
  // The line crosses the box if its distance from the box's centre is at most half the box's extent in that direction.
  const [dx, dy] = [b.x - a.x, b.y - a.y]
  const offset = dx * (y + height / 2 - a.y) - dy * (x + width / 2 - a.x)
  return 2 * Math.abs(offset) <= Math.abs(dx) * height + Math.abs(dy) * width
}

/** Candidate positions for a label right beside a line, best first. */
export function placesBeside(line: Line, width: number): Place[] {
  const [a, b] = line
  const length = Math.hypot(b.x - a.x, b.y - a.y) || 1
  const normal = { x: (a.y - b.y) / length, y: (b.x - a.x) / length }
  const isSteep = Math.abs(normal.x) > 0.5
  // How far the middle of the label must be from the line, so that its nearest corner stays clear.
  const distance = (Math.abs(normal.x) * width + Math.abs(normal.y) * LINE_HEIGHT) / 2 + 3
  return [0.4, 0.5, 0.3, 0.6, 0.2, 0.7, 0.12, 0.8, 0.88].flatMap((part) => {
    const { x, y } = pointOn(line, part)
    return [1, -1].map((side) => ({
      x: x + (isSteep ? (side * distance) / Math.abs(normal.x) : 0) - width / 2,
      y: y - (isSteep ? 0 : (side * distance) / Math.abs(normal.y || 1)) - LINE_HEIGHT / 2,
      width,
      height: LINE_HEIGHT,
      anchor: !isSteep ? 'middle' : side > 0 ? 'start' : 'end',
    }))
  })
}

export function placesOn(line: Line, width: number): Place[] {
  return [0.5, 0.25, 0.75, 0.1, 0.9].flatMap((left) =>
    [0.5, 0.35, 0.65].map((part) => {
      const { x, y } = pointOn(line, part)
      return { x: x - width * left, y: y - LINE_HEIGHT / 2, width, height: LINE_HEIGHT }
    }),
  )
}

/** Allocates positions for labels. A label never covers another label or a solid shape, and avoids lines where it can. */
export class LabelSpace {
  readonly #bounds: Box
  readonly #solids: Box[]
  readonly #lines: readonly Line[]

  constructor(bounds: Box, solids: readonly Box[], lines: readonly Line[]) {
    this.#bounds = bounds
    this.#solids = [...solids]
    this.#lines = lines
  }

  /**
   * Reserves the candidate position that the fewest lines cross, at most `crossingsMax`. Ties go to the position with the fewest lines
   * nearby, so that it is clear which line the label belongs to, and then to the first in the list.
   */
  take(places: readonly Place[], crossingsMax: number): Place | undefined {
    const reach = boundsOf(places.map((place) => grown(place, NEAR)))
    const solids = this.#solids.filter((solid) => overlaps(solid, reach))
    const lines = this.#lines.filter((line) => crosses(line, reach))
    let best: Place | undefined
    let lowestCost = Infinity
    for (const place of places) {
      if (!this.#isInside(place) || solids.some((solid) => overlaps(solid, place))) continue
      const crossings = lines.filter((line) => crosses(line, place)).length
      const near = (margin: number): number =>
        lines.filter((line) => crosses(line, grown(place, margin))).length
      const cost = crossings * 100 + near(NEAR / 2) + near(NEAR)
      if (crossings <= crossingsMax && cost < lowestCost) [best, lowestCost] = [place, cost]
    }
    if (best !== undefined) this.#solids.push(grown(best, 3))
    return best
  }

  #isInside({ x, y, width, height }: Box): boolean {
    const bounds = this.#bounds
    return (
      x >= bounds.x &&
      y >= bounds.y &&
      x + width <= bounds.x + bounds.width &&
      y + height <= bounds.y + bounds.height
    )
  }
}
