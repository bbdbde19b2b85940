import { setTimeout as pause } from 'node:timers/promises'
import type { Assignment, PartitionClaim } from '../../../../src/services/groups/port/groups.ts'
import { showPlace } from '../../../support/history/observed-log.ts'
import { isUnexpected } from '../load/sending.ts'
import { RETRY_PAUSE_MS } from './caller.ts'
import type { Consumer, Job, JobResult } from './consumer.ts'
import { MemberSocket, type MemberFrame } from './member-socket.ts'
import { storeOutput } from './outputs.ts'
import { JOBS } from './plan.ts'

/** A partition under one fence. */
interface Held extends Assignment {
  readonly startMs: number
  /** When the member gave the partition back, or learned that it was revoked. */
  endMs: number
  /** The deadline of `revoking`, or Infinity. It binds the member even if `revoked` never arrives. */
  releaseByMs: number
  /** The last queued step. The jobs of a partition run one after the other. */
  tail: Promise<void>
}

const CREDIT = { records: 50, bytes: 1024 * 1024 }
/** Per job. */
const LEAVE_CHANCE = 0.001

/** Runs a member of an ordered group. Without a fixed name, it gets a new id from the broker after each kill. */
export async function runMember(consumer: Consumer, fixedName: string | undefined): Promise<void> {
  let member = fixedName
  while (!consumer.options.signal.aborted) {
    const session = new MemberSession(consumer, member)
    const isKilled = (await session.run()) === 'consumer killed'
    member = isKilled ? fixedName : session.member
    await (isKilled ? consumer.outage() : pause(RETRY_PAUSE_MS))
  }
}

class MemberSession {
  member: string | undefined
  readonly #consumer: Consumer
  readonly #socket: MemberSocket
  readonly #askedMs = performance.now()
  readonly #current = new Map<number, Held>()
  readonly #all: Held[] = []
  #recorded: Promise<unknown> = Promise.resolve()

  constructor(consumer: Consumer, member: string | undefined) {
    const { random, urls } = consumer.options
    this.member = member
    this.#consumer = consumer
    this.#socket = new MemberSocket(random.pick(urls), (frame) => this.#receive(frame))
  }

  /** Resolves with the cause of the end, once all work is in the history. */
  async run(): Promise<string | undefined> {
    const { name: client, record } = this.#consumer.options
    await this.#socket.closed
    for (const held of this.#all) {
      await held.tail
      const { partition, source, startMs } = held
      record({ type: 'own', client, partition, source, startMs, endMs: this.#leaseEndMs(held) })
    }
    await this.#recorded
    return this.#socket.endCause
  }

  #receive(frame: MemberFrame): void {
    const { plan, signal } = this.#consumer.options
    if (signal.aborted) return this.#socket.leave()
    switch (frame.type) {
      case 'welcome': {
        const group = { name: plan.name, member: this.member }
        return this.#socket.send({ type: 'subscribe', id: 'join', topic: JOBS, group, credit: CREDIT })
      }
      case 'subscribed':
        this.member = frame.member
        return
      case 'assigned':
        return frame.partitions.forEach((assignment) => this.#assigned(assignment))
      case 'revoking':
        return frame.partitions.forEach((claim) => this.#revoking(claim, frame.inMs))
      case 'revoked':
        return frame.partitions.forEach((claim) => this.#revoked(claim))
      case 'records':
        return frame.records.forEach((job) => this.#enqueue({ ...job, fence: frame.fence }))
      case 'error':
        if (isUnexpected(frame.problem.status)) this.#wrong(JSON.stringify(frame))
        return this.#socket.drop('subscription failed')
      case 'goaway':
      case 'end':
        return this.#socket.drop('broker stopped')
      case 'acked':
      case 'heartbeat':
    }
  }

  #assigned(assignment: Assignment): void {
    const { partition, fence, nextOffset } = assignment
    const known = this.#current.get(partition)
    // This cancels a `revoking`, but the member has dropped jobs and must release the partition anyway.
    if (known?.fence === fence) return
    if (known !== undefined)
      this.#wrong(`fence ${fence} of partition ${partition} before ${known.fence} was revoked`)
    const startMs = performance.now()
    const held = { ...assignment, startMs, endMs: Infinity, releaseByMs: Infinity, tail: Promise.resolve() }
    this.#current.set(partition, held)
    this.#all.push(held)
    this.#consumer.options.record({
      type: 'position',
      partition,
      nextOffset,
      startMs: this.#askedMs,
      endMs: startMs,
    })
  }

  #revoking(claim: PartitionClaim, inMs: number): void {
    const held = this.#held(claim, 'revoking')
    if (held === undefined) return
    held.releaseByMs = performance.now() + inMs
    held.tail = held.tail.then(() => this.#release(held))
  }

  #revoked(claim: PartitionClaim): void {
    const held = this.#held(claim, 'revoked')
    if (held === undefined) return
    end(held)
    this.#current.delete(claim.partition)
  }

  #release(held: Held): void {
    end(held)
    this.#socket.send({ type: 'release', partitions: [{ partition: held.partition, fence: held.fence }] })
  }

  #enqueue(job: Omit<Job, 'source'> & PartitionClaim): void {
    const held = this.#held(job, 'records')
    if (held === undefined) return
    const receivedMs = performance.now()
    held.tail = held.tail.then(async () => {
      if (this.#owns(held) && held.releaseByMs === Infinity)
        await this.#process({ ...job, source: held.source }, held, receivedMs)
      this.#socket.send({ type: 'credit', records: 1, bytes: job.key.length + job.text.length })
    })
  }

  /** Does not wait for the broker to confirm the ack. */
  async #process(job: Job, held: Held, receivedMs: number): Promise<void> {
    const outcome = await this.#work(job, held)
    const times = {
      askedMs: this.#askedMs,
      receivedMs,
      leaseEndMs: this.#leaseEndMs(held),
      finishedMs: performance.now(),
    }
    const recorded = this.#ack(job, held, outcome).then((isConfirmed) => {
      const cause = outcome.cause ?? this.#socket.endCause ?? 'partition revoked'
      this.#consumer.record(job, {
        ...times,
        ...outcome,
        ...(isConfirmed ? { confirmedMs: performance.now() } : { cause }),
      })
    })
    this.#recorded = this.#recorded.then(() => recorded)
    if (this.#consumer.options.random.chance(LEAVE_CHANCE)) this.#socket.leave()
  }

  /** A freeze comes before the output, which then has a stale fence. A kill comes between the output and the ack. */
  async #work(job: Job, held: Held): Promise<JobResult> {
    const consumer = this.#consumer
    const { outputTopic } = consumer.options.plan
    const fault = consumer.takeFault()
    if (fault === 'frozen') await this.#socket.freeze(consumer.outage())
    const isStored =
      outputTopic === undefined ||
      (await storeOutput(consumer.caller, outputTopic, job, () => this.#owns(held)))
    const outcome = await consumer.work(job)
    if (fault === 'killed') this.#socket.drop('consumer killed')
    return isStored && fault !== 'killed' ? outcome : { result: 'abandoned' }
  }

  async #ack(job: Job, held: Held, { result, delayMs, cause }: JobResult): Promise<boolean> {
    const { partition, fence } = held
    if (result === 'done')
      return this.#socket.ack({ positions: [{ partition, fence, nextOffset: job.offset + 1 }] })
    end(held)
    if (result === 'failed')
      return this.#socket.ack({ failed: [{ record: showPlace(job), fence, delayMs, reason: cause }] })
    this.#release(held)
    return false
  }

  #held({ partition, fence }: PartitionClaim, frameType: string): Held | undefined {
    const held = this.#current.get(partition)
    if (held?.fence === fence) return held
    this.#wrong(`'${frameType}' for fence ${fence} of partition ${partition}, which it does not have`)
    return undefined
  }

  #owns(held: Held): boolean {
    return held.endMs === Infinity && this.#socket.isTrusted
  }

  #leaseEndMs(held: Held): number {
    return Math.min(held.endMs, held.releaseByMs, this.#socket.trustedUntilMs)
  }

  #wrong(what: string): void {
    const { name, wrong } = this.#consumer.options
    wrong(`${name} received ${what}.`)
  }
}

function end(held: Held): void {
  held.endMs = Math.min(held.endMs, performance.now())
}
