import { SynodError } from '../../../base/errors.ts'

/** Browsers send fewer than ten. Further ones are ignored. */
const RANGES_MAX = 32

/**
 * The offered type that the Accept header prefers (RFC 9110, 12.5.1). The first one wins a tie. Errors:
 * 'not-acceptable'.
 */
export function preferredType<Type extends string>(
  accept: string | undefined,
  offered: readonly Type[],
): Type {
  const ranges = (accept ?? '*/*').split(',', RANGES_MAX).map(rangeOf)
  let best: Type | undefined
  let bestWeight = 0
  for (const type of offered) {
    const weight = weightOf(type, ranges)
    if (weight <= bestWeight) continue
    best = type
    bestWeight = weight
  }
  if (best !== undefined) return best
  throw new SynodError('not-acceptable', `This page is not available as '${(accept ?? '').slice(0, 100)}'.`, {
    hint: `Accept one of: ${offered.join(', ')}.`,
  })
}

interface Range {
  readonly type: string
  readonly weight: number
}

function rangeOf(text: string): Range {
  const [type = '', ...parameters] = text.split(';', RANGES_MAX).map((part) => part.trim().toLowerCase())
  const weight = Number(parameters.find((parameter) => parameter.startsWith('q='))?.slice(2) ?? '1')
  return { type, weight: weight >= 0 && weight <= 1 ? weight : 0 }
}

/** The weight of the most specific matching range, or 0. */
function weightOf(type: string, ranges: readonly Range[]): number {
  const group = `${type.split('/', 1)[0]}/*`
  for (const wanted of [type, group, '*/*']) {
    const range = ranges.find((each) => each.type === wanted)
    if (range !== undefined) return range.weight
  }
  return 0
}
