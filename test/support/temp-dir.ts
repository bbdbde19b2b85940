import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

const made = new Set<string>()
let isAwaitingExit = false

/**
 * Creates a folder that is removed after the test. Hooks run in registration order, so a broker may still write to it
 * or recreate it at that time. Any leftovers are removed when the process exits.
 */
export function tempDir(t: { after(hook: () => void): void }): string {
  const path = mkdtempSync(join(tmpdir(), 'synod-test-'))
  made.add(path)
  if (!isAwaitingExit) process.once('exit', () => made.forEach(remove))
  isAwaitingExit = true
  t.after(() => {
    try {
      remove(path)
    } catch {
      // The folder is still in use. It is removed when the process exits.
    }
  })
  return path
}

function remove(path: string): void {
  rmSync(path, { recursive: true, force: true })
}
