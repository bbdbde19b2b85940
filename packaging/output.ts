import { mkdirSync, rmSync, statSync } from 'node:fs'

export const OUT = 'dist/packages'

export function emptyOutput(): void {
  rmSync(OUT, { recursive: true, force: true })
  mkdirSync(OUT, { recursive: true })
}

/** Prints a finished file with its size, and returns its path. */
export function announce(file: string): string {
  const bytes = statSync(file).size
  const size = bytes < 1e6 ? `${Math.ceil(bytes / 1e3)} kB` : `${(bytes / 1e6).toFixed(1)} MB`
  process.stdout.write(`${size.padStart(8)}  ${file}\n`)
  return file
}
