import fc from 'fast-check'

const SURROGATES = { first: 0xd800, count: 0x800 }

/**
 * Any code point but a surrogate, as a unit of `fc.string`. For its own unit 'binary', fast-check spends seconds on a table of all
 * of them. The way back lets it still try its dangerous texts, such as `__proto__`.
 */
export const anyCharacter = fc.nat(0x10ffff - SURROGATES.count).map(
  (index) => String.fromCodePoint(index < SURROGATES.first ? index : index + SURROGATES.count),
  (text) => {
    if (typeof text !== 'string' || !/^\p{ASCII}$/u.test(text)) throw new Error('Only ASCII is mapped back.')
    return text.charCodeAt(0)
  },
)
