import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, existsSync, mkdirSync, readdirSync, readFileSync, rmdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { within } from '../../support/eventually.ts'
import { GATED, openScene, PATIENCE_MS, testCases, type Cases } from './work-scene.ts'

type Scene = Awaited<ReturnType<typeof openScene>>

const IS_LINUX = process.platform === 'linux'
/** Ignores SIGTERM, as does its child, and prints both process ids. */
const STUBBORN = `trap '' TERM; sleep 300 & echo "pids $$ $!"; wait`

async function openQueue(
  t: TestContext,
  url: string,
  topic: string,
  script: string,
  config = {},
): Promise<Scene> {
  const scene = await openScene(t, url, topic, ['{}'], script)
  await scene.create('queue', config)
  return scene
}

async function pidsOf(worker: ReturnType<Scene['work']>): Promise<number[]> {
  await worker.prints(/pids .*\n/)
  return /pids (.*)/.exec(worker.said.out)![1]!.split(' ').map(Number)
}

/** Without zombies, because in a container an orphan can remain one. A small Linux has no `ps`, and macOS has no /proc. */
function livingProcesses(): { pid: number; parent: number }[] {
  const statOf = (pid: string): string => {
    try {
      return readFileSync(`/proc/${pid}/stat`, 'utf8').replace(/\(.*\) /s, '')
    } catch {
      return ''
    }
  }
  const lines = existsSync('/proc/self/stat')
    ? readdirSync('/proc').filter(Number).map(statOf)
    : execFileSync('ps', ['-Ao', 'pid=,stat=,ppid='], { encoding: 'utf8' }).split('\n')
  return lines
    .map((line) => line.trim().split(/\s+/))
    .flatMap(([pid, state = 'Z', parent]) =>
      state.startsWith('Z') ? [] : { pid: Number(pid), parent: Number(parent) },
    )
}

function areGone(pids: readonly number[]): Promise<void> {
  return within(PATIENCE_MS, () =>
    assert.deepEqual(
      livingProcesses().filter(({ pid }) => pids.includes(pid)),
      [],
    ),
  )
}

/** The command has worked once, and then `spoil` takes away something that it needs. */
function spoiled(topic: string, message: RegExp, spoil: (scene: Scene) => void): Cases[string] {
  return async (t, url) => {
    const scene = await openQueue(t, url, topic, 'touch here')
    mkdirSync(join(scene.folder, 'cwd'))
    const worker = scene.synod(
      `work ${topic} --group mailer -- ${scene.folder}/send-mail`,
      'cd cwd; exec "$@"',
    )
    await worker.prints(/0@0 done/)
    spoil(scene)
    await scene.put('{}')
    assert.equal(await worker.code, 64)
    assert.match(worker.said.err, message)
    await scene.assertUntouched(1)
  }
}

function closed(stream: 'stdout' | 'stderr'): Cases[string] {
  return async (t, url) => {
    const script = stream === 'stdout' ? `${GATED}; yes` : `${GATED}; echo oops >&2; exit 1`
    const scene = await openQueue(t, url, `closed-${stream}`, script)
    const worker = scene.work()
    await worker.prints(/began/)
    await once(worker.child[stream].destroy(), 'close')
    scene.write('go', '')
    assert.equal(await worker.code, 75)
    await scene.assertUntouched()
  }
}

const CASES: Cases = {
  'a closed standard output': closed('stdout'),
  'a closed standard error': closed('stderr'),

  async 'a full disk under the output of work and of tail'(t, url) {
    if (!existsSync('/dev/full')) return t.skip()
    const scene = await openQueue(t, url, 'full', 'echo result')
    for (const line of ['work full --group mailer -- ./send-mail', 'tail full --group mailer']) {
      const worker = scene.synod(line, 'exec "$@" > /dev/full')
      assert.equal(await worker.code, 75)
      assert.match(worker.said.err, /Cannot write to standard output: the disk is full/)
    }
    await scene.assertUntouched()
  },

  async 'a reader that stalls while a time limit runs'(t, url) {
    const scene = await openQueue(t, url, 'stalled', 'yes', { timeoutMs: 10_000 })
    const worker = scene.work()
    worker.child.stdout.pause()
    assert.deepEqual(await once(worker.child, 'exit'), [75, null])
    await scene.assertUntouched()
  },

  'a program that is deleted': spoiled('gone', /was not found/, ({ folder }) =>
    rmSync(join(folder, 'send-mail')),
  ),
  'a program that is no longer executable': spoiled('mode', /chmod/, ({ folder }) =>
    chmodSync(join(folder, 'send-mail'), 0o644),
  ),
  'an interpreter that env does not find': spoiled('env', /interpreter "no-such-shell"/, ({ write }) =>
    write('send-mail', '#!/usr/bin/env no-such-shell\n'),
  ),
  'a folder that is deleted': spoiled('folder', /folder was deleted/, ({ folder }) => {
    rmSync(join(folder, 'cwd/here'))
    rmdirSync(join(folder, 'cwd'))
  }),

  async 'a program that a shell does not find, unless the record has named it'(t, url) {
    const scene = await openScene(t, url, 'inner', ['{"text":"no-such-job"}', '{"text":"true"}'])
    await scene.create('queue', { maxAttempts: 1 })
    const worker = scene.synod('work inner --group mailer -- sh -c $(cat)&&./no-such-file')
    assert.equal(await worker.code, 64)
    assert.match(worker.said.err, /0@0 parked: exit code 127[^]*'.\/no-such-file' was not found/)
    await scene.assertUntouched(1)
  },

  async 'too few descriptors'(t, url) {
    const scene = await openQueue(t, url, 'descriptors', GATED, { maxAttempts: 1 })
    await scene.put(...Array.from({ length: 39 }, () => '{}'))
    const worker = scene.work('--concurrency 40 --stop-timeout 0', 'ulimit -n 100; exec "$@"')
    assert.equal(await worker.code, 75)
    assert.match(worker.said.err, /EMFILE.*\n.*--concurrency/)
    const { body } = await scene.group()
    assert.deepEqual([body['lag'], body['parked']], [40, 0])
  },

  async 'headers that do not fit into the environment are the trouble of their record'(t, url) {
    if (!IS_LINUX) return t.skip()
    const records = [JSON.stringify({ headers: { odd: '\u0001'.repeat(8_000) } }), '{}']
    const scene = await openScene(t, url, 'large', records)
    // With this stack, Linux allows 256 KiB for arguments and variables.
    const worker = scene.work('--mode queue', 'ulimit -s 1024; A=$(printf %0110000d 0); A=$A B=$A exec "$@"')
    await worker.prints(/0@0 failed: .*E2BIG[^]*0@1 done/)
  },

  async 'a service manager that signals the command before the worker'(t, url) {
    const scene = await openQueue(t, url, 'managed', 'echo "pids $$"; exec sleep 300')
    const worker = scene.work()
    const [pid] = await pidsOf(worker)
    // Frozen, the worker finds the command dead whenever it handles its own signal.
    worker.child.kill('SIGSTOP')
    for (const child of livingProcesses())
      if (child.parent === worker.child.pid) process.kill(child.pid, 'SIGTERM')
    await areGone([pid!])
    worker.child.kill('SIGCONT')
    worker.child.kill('SIGTERM')
    assert.equal(await worker.code, 0)
    await scene.assertUntouched()
  },

  async 'a command that a signal kills uses an attempt if the worker is not stopping'(t, url) {
    const scene = await openQueue(t, url, 'signalled', 'kill $$', { maxAttempts: 1 })
    await scene.work().prints(/0@0 parked: killed by SIGTERM/)
    await within(PATIENCE_MS, async () => assert.equal((await scene.group()).body['parked'], 1))
  },

  async 'SIGHUP stops the worker, and --stop-timeout ends its command'(t, url) {
    const scene = await openQueue(t, url, 'deadline', STUBBORN)
    const worker = scene.work('--stop-timeout 100ms')
    const pids = await pidsOf(worker)
    worker.child.kill('SIGHUP')
    assert.equal(await worker.code, 0)
    await areGone(pids)
    await scene.assertUntouched()
  },

  async 'the time limit sends SIGTERM and then SIGKILL'(t, url) {
    const script = `(trap '' TERM; exec sleep 300) & trap 'echo terminated; exit' TERM; echo "pids $$ $!"; wait`
    const scene = await openQueue(t, url, 'hung', script, { timeoutMs: 3_000, maxAttempts: 1 })
    const worker = scene.work()
    await areGone(await pidsOf(worker))
    await worker.prints(/terminated[^]*0@0 parked: .*time limit/)
    await within(PATIENCE_MS, async () =>
      assert.match(JSON.stringify((await scene.group('GET', '/records?state=parked')).body), /timeoutMs/),
    )
  },

  async 'a command and its children die with their worker'(t, url) {
    const escaping = IS_LINUX ? 'setsid' : ''
    const script = `trap '' TERM; env -i sleep 300 & child=$!; ${escaping} sleep 300 & echo "pids $$ $child $!"; wait`
    const worker = (await openQueue(t, url, 'orphans', script)).work()
    const pids = await pidsOf(worker)
    process.kill(-worker.child.pid!, 'SIGKILL')
    await areGone(pids)
  },
}

testCases("synod work does not take its own trouble for a record's", CASES)
