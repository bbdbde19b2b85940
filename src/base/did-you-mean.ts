/** How many edits still count as a typo in a name of this length. */
function tolerance(length: number): number {
  if (length <= 3) return 1
  if (length <= 8) return 2
  return length <= 12 ? 3 : 4
}

/**
 * The number of edits between two words, or `limit + 1` if there are more. Swapping two adjacent letters is one edit.
 * Only the diagonal band within `limit` is computed, so a long name from a client costs linear time.
 */
export function editDistance(a: string, b: string, limit: number): number {
  const tooMany = limit + 1
  if (Math.abs(a.length - b.length) > limit) return tooMany
  let before: number[] = []
  let above = Array.from({ length: b.length + 1 }, (_, index) => index)
  let current: number[] = []
  for (let row = 1; row <= a.length; row++) {
    const first = Math.max(1, row - limit)
    const last = Math.min(b.length, row + limit)
    let least = first === 1 ? row : tooMany
    current[first - 1] = least
    for (let column = first; column <= last; column++) {
      const isSame = a[row - 1] === b[column - 1]
      let edits = Math.min(
        above[column]! + 1,
        current[column - 1]! + 1,
        above[column - 1]! + (isSame ? 0 : 1),
      )
      const isSwapped = row > 1 && column > 1 && a[row - 1] === b[column - 2] && a[row - 2] === b[column - 1]
      if (isSwapped) edits = Math.min(edits, before[column - 2]! + 1)
      current[column] = edits
      least = Math.min(least, edits)
    }
    if (least > limit) return tooMany
    current[last + 1] = tooMany
    ;[before, above, current] = [above, current, before]
  }
  return Math.min(above[b.length]!, tooMany)
}

/** The candidate that `name` is probably a typo of, ignoring case. Undefined if none is similar. */
export function suggestName(name: string, candidates: Iterable<string>): string | undefined {
  const wanted = name.toLowerCase()
  let limit = tolerance(name.length)
  let nearest: string | undefined
  for (const candidate of candidates) {
    const distance = editDistance(wanted, candidate.toLowerCase(), limit)
    if (distance > limit || (distance === limit && nearest !== undefined)) continue
    if (distance >= candidate.length) continue
    nearest = candidate
    limit = distance
  }
  return nearest
}

/** The hint for an unknown name: a similar name if there is one, otherwise all valid names. */
export function unknownNameHint(name: string, known: readonly string[]): string {
  const suggestion = suggestName(name, known)
  if (suggestion !== undefined) return `Did you mean '${suggestion}'?`
  return known.length === 0 ? 'None is accepted here. Remove it.' : `Valid names: ${known.join(', ')}.`
}

/** The hint for a value of `field` that is not one of `words`. */
export function unknownWordHint(field: string, value: string, words: readonly string[]): string {
  const suggestion = suggestName(value, words)
  const valid = `${field} must be one of: ${words.join(', ')}.`
  return suggestion === undefined ? valid : `Did you mean '${suggestion}'? ${valid}`
}
