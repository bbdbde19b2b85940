import { createInterface } from 'node:readline'

const answers = createInterface({ input: process.stdin })[Symbol.asyncIterator]()

export type Deed =
  | { readonly event: 'kill-leader'; readonly topic: string; readonly partition: number }
  | { readonly event: 'kill-first' }
  | { readonly event: 'stop-majority' }
  | { readonly event: 'start-all' }

/** Requests an action from the runner and waits for it. */
export async function ask(deed: Deed): Promise<void> {
  process.stdout.write(`${JSON.stringify(deed)}\n`)
  const { value } = await answers.next()
  if (value !== 'done') throw new Error(`The answer to ${deed.event} is '${String(value)}'.`)
}

/** Runs a case and prints its result. */
export async function report(name: string, run: () => Promise<void>): Promise<void> {
  try {
    await run()
    process.stdout.write(`${JSON.stringify({ case: name, ok: true })}\n`)
  } catch (error) {
    process.stderr.write(`${error instanceof Error ? error.stack : String(error)}\n`)
    process.stdout.write(`${JSON.stringify({ case: name, ok: false, detail: String(error) })}\n`)
  }
}

/** Stops reading responses, so that the process can exit. */
export function hangUp(): void {
  process.stdin.destroy()
}
