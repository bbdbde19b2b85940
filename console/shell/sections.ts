import { PREFIX } from '../api/prefix.ts'
import { ROOT, transactionsLink } from '../ui/links.ts'

/** The main navigation. `key` follows `g` in the section's shortcut, and `short` is its name in a narrow window. */
export const SECTIONS = [
  { name: 'Overview', short: 'Overview', href: ROOT, icon: 'home', key: 'o' },
  { name: 'Topics', short: 'Topics', href: `${ROOT}topics`, icon: 'list', key: 't' },
  { name: 'Consumer groups', short: 'Groups', href: `${ROOT}groups`, icon: 'group', key: 'c' },
  { name: 'Brokers', short: 'Brokers', href: `${ROOT}brokers`, icon: 'server', key: 'b' },
  { name: 'Access', short: 'Access', href: `${ROOT}access`, icon: 'key', key: 'a' },
  { name: 'Learn Paxos', short: 'Learn', href: `${ROOT}learn`, icon: 'vote', key: 'l' },
  { name: 'Docs', short: 'Docs', href: `${PREFIX}/docs`, icon: 'book', key: 'd' },
] as const

/** The navigation section of a URL path. Every path outside the console belongs to Docs. */
export function sectionOf(path: string): (typeof SECTIONS)[number] | undefined {
  if (!path.startsWith(ROOT)) return SECTIONS.at(-1)
  if (path === transactionsLink()) return SECTIONS[1]
  return SECTIONS.findLast(({ href }) => path.startsWith(href))
}
