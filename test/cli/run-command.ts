// Runs commands in the test's process. run-synod.ts starts a process instead.
import { ClusterClient } from '../../src/cli/client/cluster-client.ts'
import { NO_CREDENTIALS } from '../../src/cli/client/credentials.ts'
import type { Run } from './run-synod.ts'
import { buildProgram, runProgram } from '../../src/cli/commands/program.ts'
import type { Output } from '../../src/cli/process/output.ts'
export interface Collected {
  readonly output: Output
  readonly lines: string[]
  readonly notes: string[]
}

/** An output that keeps what is written. */
export function collectOutput(): Collected {
  const lines: string[] = []
  const notes: string[] = []
  const output: Output = {
    line: (text) => void lines.push(text),
    bytes: (bytes) => void lines.push(Buffer.from(bytes).toString()),
    note: (text) => void notes.push(text),
    drained: () => Promise.resolve(),
  }
  return { output, lines, notes }
}

/** `ended` rejects with the command's error. */
export async function startCommand(
  ...args: string[]
): Promise<Collected & { readonly ended: Promise<unknown> }> {
  const collected = collectOutput()
  const ended = (await buildProgram(args, collected.output)).parseAsync(args, { from: 'user' })
  // The test may look at it later.
  ended.catch(() => undefined)
  return { ...collected, ended }
}

/** Rejects with the command's error. */
export async function runCommand(...args: string[]): Promise<Collected> {
  const command = await startCommand(...args)
  await command.ended
  return command
}

/** Returns a function that runs a command at these brokers, and returns its results followed by its notes. */
export function commandsAt(
  ...urls: readonly string[]
): (words: string, ...more: string[]) => Promise<string> {
  return async (words, ...more) => {
    const { lines, notes } = await runCommand(...words.split(' '), ...more, '--url', urls.join())
    return [...lines, ...notes].join('\n')
  }
}

/** Like `runSynod`. `env` is added to the variables of this process while the command runs. */
export async function runHere(
  args: readonly string[],
  env: Readonly<Record<string, string>> = {},
): Promise<Run> {
  const { output, lines, notes } = collectOutput()
  const textOf = (all: readonly string[]) => all.map((line) => `${line}\n`).join('')
  Object.assign(process.env, env)
  try {
    return { code: await runProgram(args, output), out: textOf(lines), err: textOf(notes) }
  } finally {
    for (const name of Object.keys(env)) delete process.env[name]
  }
}

export function clusterAt(...urls: readonly string[]): ClusterClient {
  return new ClusterClient(urls, NO_CREDENTIALS)
}

/** A port on which nothing listens. */
export const DEAD_URL = 'http://127.0.0.1:2'
