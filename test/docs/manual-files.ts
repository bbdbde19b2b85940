import { readdirSync } from 'node:fs'

/** The pages of the manual, relative to docs/. Those in docs/internals are for contributors. */
export function manualFiles(): string[] {
  return readdirSync('docs', { recursive: true, encoding: 'utf8' }).filter(
    (name) => name.endsWith('.md') && name !== 'README.md' && !name.startsWith('internals/'),
  )
}
