const SECOND = 1_000
const MINUTE = 60_000
const HOUR = 3_600_000
const TIME_STEPS_MS = [
  ...[5, 10, 15, 30].map((count) => count * SECOND),
  ...[1, 2, 5, 10, 15, 30].map((count) => count * MINUTE),
  ...[1, 2, 6, 12, 24].map((count) => count * HOUR),
]
/** The minimum distance between two axis ticks, in pixels. It fits a label such as "1 min 30 s ago". */
const TICK_WIDTH = 110
/** An upper estimate of the average width of a label's characters, in pixels. */
const CHARACTER_WIDTH = 6.8
const LABEL_GAP = 6

/** The ticks of the value axis, from 0 to at least `max`, in up to four steps of 1, 2 or 5 times a power of ten. */
export function valueTicks(max: number): number[] {
  const least = Math.max(1, max / 4)
  const scale = 10 ** Math.floor(Math.log10(least))
  const step = ([1, 2, 5].find((each) => each * scale >= least) ?? 10) * scale
  return Array.from({ length: Math.max(1, Math.ceil(max / step)) + 1 }, (_, index) => index * step)
}

/** The ticks of the time axis, at round intervals back from the present: "now", "30 s ago" and so on. */
export function ageTicks(spanMs: number, width: number): { ageMs: number; text: string }[] {
  const stepMs = TIME_STEPS_MS.find((ms) => (ms / spanMs) * width >= TICK_WIDTH) ?? Infinity
  return Array.from({ length: Math.floor(spanMs / stepMs) + 1 }, (_, index) => {
    const ageMs = index && index * stepMs
    const parts = [
      [Math.floor(ageMs / HOUR), 'h'],
      [Math.floor((ageMs % HOUR) / MINUTE), 'min'],
      [(ageMs % MINUTE) / SECOND, 's'],
    ].filter(([count]) => count !== 0)
    return { ageMs, text: index === 0 ? 'now' : `${parts.flat().join(' ')} ago` }
  })
}

export const labelWidth = (text: string): number => text.length * CHARACTER_WIDTH

/**
 * Positions the labels of a chart's event markers in one row from `left` to `right`. A label goes left of its marker, or else right of it.
 * The latest marker is placed first, and a label that does not fit is left out.
 */
export function placeLabels(
  marks: readonly { readonly x: number; readonly text: string }[],
  left: number,
  right: number,
): { x: number; text: string }[] {
  const placed: { x: number; text: string }[] = []
  for (const { x: mark, text } of marks.toSorted((a, b) => b.x - a.x)) {
    const width = labelWidth(text)
    const isFree = (x: number): boolean =>
      x >= left &&
      x + width <= right &&
      placed.every(
        (other) => x + width + LABEL_GAP <= other.x || x >= other.x + labelWidth(other.text) + LABEL_GAP,
      )
    const x = [mark - LABEL_GAP - width, mark + LABEL_GAP].find(isFree)
    if (x !== undefined) placed.push({ x, text })
  }
  return placed
}
