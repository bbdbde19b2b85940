import { readdirSync, readFileSync } from 'node:fs'
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises'

const ROUNDS_MAX = 200
const BUSY_MS_MAX = 120_000

/**
 * Runs a workload's steps so that the scheduler cannot influence them. Only one broker runs at a time, until it has nothing
 * left to do, and the others are paused. So each finds the same input in every run, and forms the same batches.
 */
export async function inLockstep(
  pids: readonly number[],
  steps: number,
  step: () => Promise<unknown>,
): Promise<void> {
  await untilIdle(pids)
  for (const pid of pids) process.kill(pid, 'SIGSTOP')
  try {
    for (let count = 0; count < steps; count++) await takeTurns(pids, step())
  } finally {
    for (const pid of pids) process.kill(pid, 'SIGCONT')
  }
  await untilIdle(pids)
}

async function takeTurns(pids: readonly number[], responses: Promise<unknown>): Promise<void> {
  const state = { isSettled: false }
  const settle = () => (state.isSettled = true)
  responses.then(settle, settle)
  for (let turn = 0; !state.isSettled; turn++) {
    if (turn === ROUNDS_MAX * pids.length)
      throw new Error('A request got no response. It may wait for a timer, but the clock is stopped.')
    const pid = pids[turn % pids.length]!
    process.kill(pid, 'SIGCONT')
    await untilIdle([pid])
    process.kill(pid, 'SIGSTOP')
    // Node polls the sockets between these two turns, and so reads all that the broker has sent.
    await nextTurn()
    await nextTurn()
  }
  await responses
}

/** One look is not enough: a thread could wake another that was already seen asleep, and then go to sleep itself. */
export async function untilIdle(pids: readonly number[]): Promise<void> {
  const deadlineMs = performance.now() + BUSY_MS_MAX
  while (performance.now() < deadlineMs) {
    await sleep(1)
    const first = switchesIfAsleep(pids)
    if (first !== undefined && first === switchesIfAsleep(pids)) return
  }
  throw new Error('A broker does not become idle, although its clock is stopped.')
}

/** The context switches of all threads so far, or undefined if one of them runs or waits for the disk. */
function switchesIfAsleep(pids: readonly number[]): number | undefined {
  let switches = 0
  for (const pid of pids) {
    for (const thread of readdirSync(`/proc/${pid}/task`)) {
      const status = readFileSync(`/proc/${pid}/task/${thread}/status`, 'latin1')
      if (!status.includes('State:\tS')) return undefined
      switches += Number(/^voluntary_ctxt_switches:\s+(\d+)/m.exec(status)?.[1] ?? 0)
    }
  }
  return switches
}
