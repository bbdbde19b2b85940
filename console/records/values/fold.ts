const INVISIBLE = /[\0\p{Default_Ignorable_Code_Point}]/gu
const ACCENTS = /[\u0300-\u036f]/g

/** The form in which a filter compares texts: without case, accents, kinds of white space and invisible characters. */
export function folded(text: string, keepsInvisible = false): string {
  if (!/[^ -~]| {2}/.test(text)) return text.toLowerCase()
  // The way through capitals turns ß into ss.
  const plain = text.normalize('NFKD').replaceAll(ACCENTS, '').toLowerCase().toUpperCase().toLowerCase()
  const visible = keepsInvisible ? plain : plain.replaceAll(INVISIBLE, '')
  return visible.replaceAll('ς', 'σ').replaceAll(/[^\S\ufeff]+/g, ' ')
}

export function hasInvisible(text: string): boolean {
  return text.search(INVISIBLE) >= 0
}
