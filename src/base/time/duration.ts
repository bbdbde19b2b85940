// Durations as people write and read them.

const UNIT_MS = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000 }
const SHOWN_UNITS = Object.entries({ days: UNIT_MS.d, h: UNIT_MS.h, min: UNIT_MS.m, s: UNIT_MS.s })

/** The duration syntax that is accepted in each context. */
export const DURATION_SYNTAX = {
  /** A query parameter such as `wait`: 20, 20s or 500ms. */
  parameter: /^\d{1,9}(?:ms|s)?$/,
  /** The delay of a schedule: 30s or 1h30m. */
  delay: /^(?:\d{1,12}(?:ms|s|m|h|d)){1,5}$/,
  /** A value on the command line: 20, 500ms or 7d. */
  argument: /^\d{1,9}(?:ms|[smhd])?$/,
  /** The lifetime of an API key or a token on the command line: 15m or 90d. */
  lifetime: /^[1-9]\d{0,4}[smhd]$/,
}

/** '15m' -> 900_000, or undefined if the syntax rejects the text. A number without a unit counts seconds, as for sleep(1). */
export function parseDuration(text: string, syntax = DURATION_SYNTAX.argument): number | undefined {
  if (!syntax.test(text)) return undefined
  const parts = [...text.matchAll(/(\d+)(\D+)?/g)]
  return parts.reduce((sum, [, count, unit = 's']) => sum + Number(count) * UNIT_MS[unit as 's'], 0)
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
