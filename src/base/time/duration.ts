// Durations as people write and read them. See docs/reference/conventions.md.

const UNIT_MS = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000 }
const SHOWN_UNITS = Object.entries({ days: UNIT_MS.d, h: UNIT_MS.h, min: UNIT_MS.m, s: UNIT_MS.s })

/** The grammar of every duration. Only 0 needs no unit, because some would read 20 as seconds, and others as milliseconds. */
export const DURATION = /^(?:0|(?:[0-9]{1,12}(?:ms|s|m|h|d)){1,5})$/
export const A_DURATION = 'a duration with its unit, such as 500ms, 30s, 1h30m or 7d'

/** '15m' -> 900_000. Undefined if the text is not a duration. */
export function parseDuration(text: string): number | undefined {
  if (!DURATION.test(text)) return undefined
  const parts = [...text.matchAll(/(\d+)(\D+)/g)]
  return parts.reduce((sum, [, count, unit]) => sum + Number(count) * UNIT_MS[unit as 's'], 0)
}

/** 90_000 -> '90s'. The inverse of `parseDuration`. Undefined if the count has too many digits for that. */
export function exactDurationText(ms: number): string | undefined {
  const [unit, unitMs] = Object.entries(UNIT_MS).findLast(([, size]) => ms % size === 0) ?? ['ms', 1]
  const text = `${ms / unitMs}${unit}`
  return DURATION.test(text) ? text : undefined
}

/** 90_000 -> '90 s'. Uses the largest unit that fits at least twice. */
export function durationText(ms: number): string {
  const [unit, unitMs] = SHOWN_UNITS.find(([, size]) => ms >= 2 * size) ?? ['ms', 1]
  return `${Math.round(ms / unitMs)} ${unit}`
}

/** Like `durationText`, for an estimate: it shows at least one second, and no milliseconds. */
export function roughDurationText(ms: number): string {
  return ms < 1_500 ? '1 s' : durationText(Math.max(2_000, ms))
}
