const NUMBER = /^[+-]?(?:\d+(?:\.\d+)?|\.\d+)(?:e[+-]?\d+)?$/
const INTEGER = /^-?\d+$/
const DATE = /^\d{4}([-/])\d\d(?:\1\d\d|$)/
const INSTANT = /^(\d{4}-\d\d-\d\d)[t ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?)(?:z|([+-]\d\d):?(\d\d))$/

/**
 * Orders two normalized texts as times, numbers or texts. NaN if a number is compared with text, so that `delay>60` does not match
 * `"delay":null`. `isAfter` says that the comparison is `>`.
 */
export function compareToOperand(value: string, operand: string, isAfter: boolean): number {
  // Test for equal text first: an id such as 123e4567 also parses as a number, but overflows to Infinity.
  if (value === operand) return 0
  if (DATE.test(operand)) return compareTimes(value, operand, isAfter)
  const isNumber = NUMBER.test(operand)
  if (NUMBER.test(value) !== isNumber) return Number.NaN
  if (!isNumber) return value < operand ? -1 : 1
  const difference = Number(value) - Number(operand)
  // Two long ids can round to the same floating-point number.
  const mayBeRounded = !difference && INTEGER.test(value) && INTEGER.test(operand)
  return mayBeRounded ? compareDigits(value, operand) : difference
}

/** Compares integers that are both zero or have the same sign. BigInt would take seconds to read millions of digits. */
function compareDigits(value: string, operand: string): number {
  const [left, right] = [value.replace(/^-?0*/, ''), operand.replace(/^-?0*/, '')]
  const order = left.length - right.length || (left === right ? 0 : left < right ? -1 : 1)
  return value.startsWith('-') ? -order : order
}

/**
 * Compares two times, independently of the machine's time zone. If both have a zone, they are compared as instants. Otherwise they are
 * compared as text, at the operand's precision: `2030-01-31` equals every time on that day, but `>2030-01-31` means after its start. A Unix
 * timestamp in seconds or milliseconds is first converted to UTC text.
 */
function compareTimes(value: string, operand: string, isAfter: boolean): number {
  const isEpoch = /^\d{10}(?:\d{3})?$/.test(value)
  const time = isEpoch ? new Date(Number(value.padEnd(13, '0'))).toISOString().toLowerCase() : value
  if (!DATE.test(time)) return Number.NaN
  if (INSTANT.test(operand) && INSTANT.test(time)) return instantMs(time) - instantMs(operand)
  const plain = (text: string) => text.replaceAll('/', '-').replace(/^(.{10}) /, '$1t')
  const wanted = plain(operand).replace(/(:\d\d|\.\d+)z$/, '$1')
  const start = plain(time.slice(0, wanted.length + (isAfter ? 1 : 0)))
  return start === wanted ? 0 : start < wanted ? -1 : 1
}

/** Parses a time with a zone. It is first rewritten to the one format that `Date.parse` reads alike in every runtime. */
function instantMs(text: string): number {
  const [, day, time, hours = '+00', minutes = '00'] = INSTANT.exec(text)!
  return Date.parse(`${day}T${time!.slice(0, 12)}${hours}:${minutes}`)
}
