import { ignoreExpected, SynodError } from '../../base/errors.ts'
import type { Logger } from '../../base/observability/logger.ts'
import type { BackgroundTask, TaskRunner } from '../../base/time/background-task.ts'
import type { Timers } from '../../base/time/clock.ts'
import { LightAbortController } from '../../base/time/light-abort.ts'
import type { Topic } from '../../base/topic.ts'
import { ownerMeter, type Meter } from '../access/limits/meter.ts'
import type { UsageTable } from '../access/limits/usage.ts'
import { whyStopped, type Owners } from '../access/owner.ts'
import type { ConsumerGroups, Fetched, GroupRef, LeasedRecord } from '../groups/port/groups.ts'
import { webhookGroup } from '../groups/port/name.ts'
import type { RecordId } from '../groups/port/status.ts'
import { webhookKey, type Webhook } from '../metadata/port/webhook.ts'
import { RenewedLease } from './lease.ts'
import type { WebhookEvent } from './message.ts'
import { WEBHOOK_GROUP_CONFIG, type WebhookOutcome } from './port/webhooks.ts'
import { REQUEST_BYTES, type RequestQuota, type QuotaUser } from './quota.ts'

/** These bound the group's `maxConcurrency` and `timeoutMs`, which anyone who manages the group can raise. */
const REQUESTS_MAX = 64
const TIMEOUT_MS_MAX = 120_000
const FETCH_WAIT_MS = 30_000
const FETCH_RETRY_MS = { min: 1_000, max: 2_000 }
/** After this many failures in a row, the worker sends one request at a time. Each further one lengthens the pause between them. */
const FAILURES_BEFORE_PROBING = 10
const PROBE_PAUSE_MS = { step: 100, max: 5_000, askedMax: 60_000 }
/** A request that fails after this time counts as hanging. */
const HANGING_MS = 1_000

/** What the workers of a broker share. */
export interface WebhookHost {
  readonly clock: Timers
  readonly logger: Logger
  readonly tasks: TaskRunner
  readonly groups: Pick<ConsumerGroups, 'fetch' | 'settle' | 'alter'>
  readonly owners: Owners
  readonly quota: RequestQuota
  readonly usage: UsageTable
  readonly workerName: string
  readonly eventOf: (topic: Topic, leased: LeasedRecord) => WebhookEvent
  readonly send: (
    to: Webhook,
    event: WebhookEvent,
    timeoutMs: number,
    signal?: LightAbortController,
  ) => Promise<WebhookOutcome>
}

/** Why the webhook may not send, if so. It sends only while its owner still has the rights to create it. */
export function whyWebhookStopped(
  owners: Owners,
  { topic, owner }: Pick<Webhook, 'topic' | 'owner'>,
): string | undefined {
  return whyStopped(owner, owners.rightsOf(owner), 'send-out', { topic })
}

/** Fetches the records of one webhook like any other worker of its group, and sends each to the receiver. */
export class WebhookWorker {
  /** The current definition, which the service replaces after each change. */
  webhook: Webhook
  readonly topic: Topic
  readonly #host: WebhookHost
  readonly #stopped = new LightAbortController()
  readonly #leases = new Set<RenewedLease>()
  #runningCount = 0
  #failureCount = 0
  #probeAtMs = 0
  #isHanging = false
  /** If a fetched record had to be released for lack of memory: the bytes to reserve for it before the next fetch. Otherwise 0. */
  #missingBytes = 0
  readonly #fetching: BackgroundTask
  readonly #onEnded: () => void
  /** An exception from a request, kept until the next `#step` rethrows it. That request's lease is left to expire. */
  #fault: Error | undefined

  /** `onEnded` is called after `stop`, when all requests have ended. */
  constructor(host: WebhookHost, topic: Topic, webhook: Webhook, onEnded: () => void) {
    this.#host = host
    this.topic = topic
    this.webhook = webhook
    this.#onEnded = onEnded
    this.#fetching = host.tasks.add({
      subject: () => `Webhook '${webhook.name}' of topic '${topic.name}'`,
      run: () => this.#step(),
      pauseMs: FETCH_RETRY_MS,
      onFree: () => this.#wake(),
    })
  }

  get isProbing(): boolean {
    return this.#failureCount >= FAILURES_BEFORE_PROBING
  }

  start(): void {
    this.#wake()
  }

  /** Fetches no more records. Running requests finish, so that a new coordinator does not have to repeat them. */
  stop(): void {
    this.#stopped.abort()
    this.#wake()
  }

  /** Like `stop`, but cancels the running requests. */
  cancel(): void {
    this.stop()
    for (const lease of this.#leases) lease.end()
  }

  #wake(): void {
    if (!this.#stopped.aborted) return this.#fetching.wake()
    // Let a running fetch finish first, because it may still lease records that it must then release.
    if (!this.#fetching.isRunning) this.#fetching.stop()
    if (!this.#fetching.isRunning && this.#leases.size === 0) this.#onEnded()
  }

  #step(): Promise<void> | undefined {
    const fault = this.#fault
    this.#fault = undefined
    if (fault !== undefined) throw fault
    if (this.#stopped.aborted || this.#freeCount() <= 0) return undefined
    const problem = whyWebhookStopped(this.#host.owners, this.webhook)
    if (problem !== undefined)
      throw new SynodError('forbidden', problem, {
        hint: 'Put the webhook again, delete it, or use: synod api-key take-over',
      })
    const probeInMs = this.isProbing ? this.#probeAtMs - this.#host.clock.nowMs() : 0
    const waitMs = Math.max(probeInMs, this.#meter().waitMs('readBytesPerSecond'))
    if (waitMs > 0) {
      this.#fetching.wake(waitMs)
      return undefined
    }
    return this.#fetch().catch((error: unknown) => {
      if (!this.#stopped.aborted) throw error
    })
  }

  async #fetch(): Promise<void> {
    const { groups, quota, workerName } = this.#host
    const [user, signal] = [this.#user(), this.#stopped]
    // Reserve request memory before a fetch only if an earlier record did not fit, because an idle webhook must reserve none.
    let reserved = this.#missingBytes > 0 ? await quota.wait(user, this.#missingBytes, signal) : undefined
    const reservedBytes = this.#missingBytes
    const useReserved = (bytes: number) => {
      const giveBack = bytes <= reservedBytes ? reserved : undefined
      if (giveBack !== undefined) reserved = undefined
      return giveBack
    }
    this.#missingBytes = 0
    try {
      // `spareFor` is the capacity minus the bytes of all webhooks, minus those of this owner, minus those of this webhook. A fetched
      // byte is in all three sums, so only a third of the spare memory can be fetched.
      const spareBytes = Math.max(0, quota.spareFor(user) / 3)
      const fetched = await groups.fetch(this.#group(), {
        mode: 'queue',
        worker: workerName,
        limit: Math.max(1, Math.min(this.#freeCount(), Math.floor(spareBytes / REQUEST_BYTES))),
        bytesMax: spareBytes,
        // Do not long-poll while memory is reserved, or after a failed fetch, so that a success clears the reported error at once.
        waitMs: reserved === undefined && this.#fetching.error === undefined ? FETCH_WAIT_MS : 0,
        signal,
      })
      if (fetched.delivery !== undefined)
        this.#start(fetched, (bytes) => useReserved(bytes) ?? quota.take(this.#user(), bytes))
    } finally {
      reserved?.()
    }
  }

  /** Starts a request for each record that may run now, and gives the others back. */
  #start(
    { delivery, leaseMs, records, terms }: Fetched,
    take: (bytes: number) => (() => void) | undefined,
  ): void {
    const { clock, groups, quota, eventOf } = this.#host
    const timeoutMs = Math.min(terms?.timeoutMs ?? WEBHOOK_GROUP_CONFIG.timeoutMs, TIMEOUT_MS_MAX)
    const lease = new RenewedLease(clock, leaseMs, (settlement) =>
      groups.settle(this.#group(), { delivery: delivery!, ...settlement }),
    )
    const work: Promise<unknown>[] = []
    const released: RecordId[] = []
    // The owner may have been revoked while the fetch waited.
    const isAllowed = whyWebhookStopped(this.#host.owners, this.webhook) === undefined
    for (const leased of records) {
      const id = { partition: leased.partition, offset: leased.record.offset }
      // Reserve at most half of the memory for requests, so that the largest record can be sent however low that limit is set.
      const bytes = Math.min(REQUEST_BYTES + leased.record.value.length, quota.capacity / 2)
      const mayRun = isAllowed && this.#freeCount() > 0 && !this.#stopped.aborted
      const giveBack = mayRun ? take(bytes) : undefined
      if (mayRun && giveBack === undefined) this.#missingBytes ||= bytes
      if (giveBack === undefined) released.push(id)
      else {
        const event = eventOf(this.topic, leased)
        this.#runningCount++
        const request = this.#deliver(lease, id, event, timeoutMs)
        work.push(request.finally(this.#ending(giveBack)))
      }
    }
    if (released.length > 0) work.push(lease.settle({ released }))
    this.#leases.add(lease)
    void Promise.allSettled(work).then((outcomes) => {
      this.#fault ??= outcomes.find((each) => each.status === 'rejected')?.reason as Error | undefined
      lease.end()
      this.#leases.delete(lease)
      this.#wake()
    })
  }

  #ending(giveBack: () => void): () => void {
    return () => {
      giveBack()
      this.#runningCount--
      this.#wake()
    }
  }

  async #deliver(lease: RenewedLease, id: RecordId, event: WebhookEvent, timeoutMs: number) {
    this.#meter().pay('readBytesPerSecond', event.body.length)
    const { clock, send } = this.#host
    const startMs = clock.nowMs()
    const outcome = await send(this.webhook, event, timeoutMs, lease.signal)
    this.#isHanging = outcome.failure !== undefined && clock.nowMs() - startMs >= HANGING_MS
    // A request that the broker has cancelled says nothing about the receiver.
    if (outcome.status !== undefined || !lease.signal.aborted) {
      this.#count(outcome)
      // Retry-After only lengthens the backoff. A receiver that always asks for one second would use up all attempts in a short outage.
      const { status, failure: reason, retryAfterMs: delayMsMin } = outcome
      if (status === 410) await this.#pauseGroup()
      await lease.settle(reason === undefined ? { done: [id] } : { failed: [{ ...id, reason, delayMsMin }] })
    }
  }

  #count({ failure, retryAfterMs = 0 }: WebhookOutcome): void {
    const { clock, logger } = this.#host
    const { topic, name: webhook } = this.webhook
    if (failure === undefined && this.isProbing)
      logger.info({ topic, webhook }, 'The receiver of a webhook accepts requests again.')
    this.#failureCount = failure === undefined ? 0 : this.#failureCount + 1
    if (this.#failureCount === FAILURES_BEFORE_PROBING)
      logger.warn(
        { topic, webhook },
        'The receiver of a webhook keeps failing, so it gets one request at a time. `synod webhook show` says why.',
      )
    const { step, max, askedMax } = PROBE_PAUSE_MS
    const pauseMs = Math.min(max, step * (this.#failureCount - FAILURES_BEFORE_PROBING))
    this.#probeAtMs = clock.nowMs() + Math.max(pauseMs, Math.min(retryAfterMs, askedMax))
  }

  /** Pauses the webhook after a 410 Gone response. If pausing fails, the next 410 tries again. */
  async #pauseGroup(): Promise<void> {
    const { groups, logger } = this.#host
    const { topic, name: webhook } = this.webhook
    if (await groups.alter(this.#group(), { paused: true }, undefined).catch(ignoreExpected))
      logger.warn({ topic, webhook }, 'A webhook is paused, because its receiver responded with 410 Gone.')
  }

  #freeCount(): number {
    return (this.isProbing ? 1 : REQUESTS_MAX) - this.#runningCount
  }

  #group(): GroupRef {
    const { owner, name } = this.webhook
    return {
      topic: this.topic,
      name: webhookGroup(name),
      holder: { group: owner.group, caller: 'webhooks', isAdmin: false },
    }
  }

  /** The account charged for request memory. Hanging webhooks use a separate one, so they cannot starve the owner's healthy ones. */
  #user(): QuotaUser {
    const { group } = this.webhook.owner
    return { owner: this.#isHanging ? `hanging ${group}` : group, webhook: webhookKey(this.webhook) }
  }

  #meter(): Meter {
    const [{ owners, usage }, { owner }] = [this.#host, this.webhook]
    const rights = owners.rightsOf(owner)
    return ownerMeter(usage, owner, typeof rights === 'string' ? { grants: [], limits: {} } : rights)
  }
}
