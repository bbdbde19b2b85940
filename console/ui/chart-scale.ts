const SECOND = 1_000
const MINUTE = 60_000
const HOUR = 3_600_000
const TIME_STEPS_MS = [
  ...[5, 10, 15, 30].map((count) => count * SECOND),
  ...[1, 2, 5, 10, 15, 30].map((count) => count * MINUTE),
  ...[1, 2, 6, 12, 24].map((count) => count * HOUR),
]
/** The least distance of two ticks, which holds a label such as "1 min 30 s ago". */
const TICK_WIDTH = 110
/** No character of a label is wider on average. */
const CHARACTER_WIDTH = 6.8
const LABEL_GAP = 6

/** Zero, and two to four multiples of 1, 2 or 5 times a power of ten, of which the last is not below `max`. */
export function valueTicks(max: number): number[] {
  const least = Math.max(1, max / 4)
  const scale = 10 ** Math.floor(Math.log10(least))
  const step = ([1, 2, 5].find((each) => each * scale >= least) ?? 10) * scale
  return Array.from({ length: Math.max(1, Math.ceil(max / step)) + 1 }, (_, index) => index * step)
}

/** Round ages, from the present backwards. */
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
 * Chooses the marks that get a label in a row from `left` to `right`, and where each label begins. A label lies left
 * of its mark, or else right of it. The latest mark goes first, and one that finds no room gets no label.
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
