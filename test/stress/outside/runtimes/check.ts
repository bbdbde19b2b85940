import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createSynodClient } from 'synod-client'
import { snippetsOf } from '../../../docs/snippets.ts'
import { eventually } from '../../../support/eventually.ts'
import { withCluster } from '../cluster.ts'
import { nodePackages, type CheckOutcome } from '../prepare.ts'

/** The client repeats `run` at the next broker only if it recognizes that the first one has refused the connection. */
const AFTER_THE_KILL = `import { createSynodClient } from 'synod-client'
const client = createSynodClient(['http://localhost:8080', 'http://localhost:8081'])
await client.schedules('visits').run('later')
`

/** Runs the recipe "Bun and Deno" in both, with the client as npm installs it. */
export async function checkWithRuntimes(): Promise<CheckOutcome> {
  const modules = join(nodePackages('runtimes'), 'node_modules')
  // The programs themselves, because the packages `bun` and `deno` link to them only in an install script.
  const cpu = process.arch === 'arm64' ? 'aarch64' : process.arch
  const libc = process.platform === 'linux' ? '-glibc' : ''
  const commands = {
    Bun: [join(modules, `@oven/bun-${process.platform}-${cpu}/bin/bun`)],
    Deno: [join(modules, `@deno/${process.platform}-${process.arch}${libc}/deno`), 'run', '--allow-net'],
  } as const
  for (const [program, ...args] of Object.values(commands)) await tryRecipe(program, args)
  return { kind: 'passed', sentence: 'The client produces, works and fails over in Bun and Deno.' }
}

async function tryRecipe(program: string, args: readonly string[]): Promise<void> {
  await withCluster(async (cluster, folder) => {
    const cwd = installClient(folder)
    const env = { ...process.env, HOME: cwd, DENO_NO_UPDATE_CHECK: '1', DO_NOT_TRACK: '1' }
    const save = (file: string, code: string): string[] => {
      const local = code.replaceAll(/http:\/\/localhost:808(\d)/g, (_, at) => cluster.urls[Number(at)]!)
      writeFileSync(join(cwd, file), local)
      return [...args, file]
    }
    const [recipe] = snippetsOf(readFileSync('docs/guides/recipes.md', 'utf8'), ['ts'])
    const worker = spawn(program, save('hello.ts', recipe!.code), { cwd, env })
    let output = ''
    for (const stream of [worker.stdout, worker.stderr])
      stream.on('data', (data: Buffer) => (output += data.toString()))
    const prints = (pattern: RegExp) => eventually(() => assert.match(output, pattern), { timeoutMs: 60_000 })
    try {
      await prints(/^hello$/m)
      const client = createSynodClient(cluster.urls)
      await client.schedules('visits').put('later', { text: 'again' }, { delayMs: 3_600_000 })
      await cluster.end(cluster.ids[0]!, 'SIGKILL')
      // A read waits for the election, so that no dying leader leaves the outcome of `run` unknown.
      await client.schedules('visits').get('later')
      execFileSync(program, save('run.ts', AFTER_THE_KILL), { cwd, env })
      await prints(/^again$/m)
    } finally {
      worker.kill('SIGKILL')
    }
  })
}

function installClient(folder: string): string {
  const app = join(folder, 'app')
  mkdirSync(app)
  writeFileSync(join(app, 'package.json'), '{"type":"module"}')
  const pack = ['pack', '--silent', '--workspace', 'synod-client', '--pack-destination', app]
  const tarball = execFileSync('npm', pack, { encoding: 'utf8' }).trim()
  execFileSync('npm', ['install', '--silent', '--prefer-offline', `./${tarball}`], { cwd: app })
  return app
}
