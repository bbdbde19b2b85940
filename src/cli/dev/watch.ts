// Watches the brokers of a dev cluster: until they are ready, and then for changes.
import { majority } from '../../base/majority.ts'
import { readCluster } from '../client/calls.ts'
import { ClusterClient } from '../client/cluster-client.ts'
import { NO_CREDENTIALS } from '../client/credentials.ts'
import { isAuthFailure } from '../client/errors.ts'
import { probeReadiness } from '../client/probe.ts'
import { CommandError, EXIT } from '../process/errors.ts'

interface ClusterState {
  readonly controller: string | undefined
  readonly brokers: readonly { readonly id: string; readonly state: string; readonly leaderCount: number }[]
}

/** Describes each difference between two views of the cluster. */
export function changesBetween(before: ClusterState, after: ClusterState): string[] {
  const changes: string[] = []
  for (const broker of after.brokers) {
    const earlier = before.brokers.find((each) => each.id === broker.id)
    if (earlier?.state !== broker.state) changes.push(`broker ${broker.id} is ${broker.state}`)
  }
  if (before.controller !== after.controller) {
    changes.push(
      after.controller === undefined
        ? 'there is no controller'
        : `the controller is broker ${after.controller}`,
    )
  }
  const leads = leaderText(after)
  if (leaderText(before) !== leads) changes.push(`partitions led: ${leads}`)
  return changes
}

function leaderText(cluster: ClusterState): string {
  return cluster.brokers.map(({ id, leaderCount }) => `broker ${id}: ${leaderCount}`).join(', ')
}

export interface Watch {
  stop(): void
}

const POLL_TIMEOUT_MS = 900

/** Polls the cluster and reports changes. Failed polls are skipped, because the supervisor reports broker exits. */
export function watchCluster(
  urls: () => readonly string[],
  options: {
    readonly key?: string | undefined
    readonly everyMs: number
    readonly onChange: (change: string) => void
  },
): Watch {
  let before: ClusterState | undefined
  const probe = () => readFromAny(urls(), options.key)
  const watch = poll({ afterMs: 0, everyMs: options.everyMs }, probe, (after) => {
    if (after === undefined) return
    if (after === 'refused') {
      watch.stop()
      return options.onChange('the cluster asks for an API key, so changes of leaders are not shown here')
    }
    if (before !== undefined) changesBetween(before, after).forEach(options.onChange)
    before = after
  })
  return watch
}

/** Runs `probe` repeatedly, never concurrently. `onResult` is not called after `stop`. */
function poll<Result>(
  { afterMs, everyMs }: { readonly afterMs: number; readonly everyMs: number },
  probe: () => Promise<Result>,
  onResult: (result: Result) => void,
): Watch {
  let isStopped = false
  const run = async (): Promise<void> => {
    const result = await probe()
    if (isStopped) return
    onResult(result)
    if (!isStopped) timer = setTimeout(() => void run(), everyMs)
  }
  let timer = setTimeout(() => void run(), afterMs)
  return {
    stop() {
      isStopped = true
      clearTimeout(timer)
    },
  }
}

async function readFromAny(
  urls: readonly string[],
  key: string | undefined,
): Promise<ClusterState | 'refused' | undefined> {
  if (urls.length === 0) return undefined
  const cluster = new ClusterClient(urls, { ...NO_CREDENTIALS, key: () => key }).with({
    tryMs: POLL_TIMEOUT_MS,
  })
  return readCluster(cluster).catch((error: unknown) => (isAuthFailure(error) ? 'refused' : undefined))
}

interface SlowStartOptions {
  /** By broker id. */
  readonly urls: ReadonlyMap<string, string>
  /** Report nothing for this long, because every start takes a moment. */
  readonly afterMs: number
  readonly everyMs: number
  readonly report: (sentence: string) => void
}

/**
 * Reports why brokers are not ready, once per reason. There is no timeout: replaying a large log or waiting for peers
 * can take long.
 */
export function watchSlowStart({ urls, afterMs, everyMs, report }: SlowStartOptions): Watch {
  const reported = new Map<string, string>()
  const probe = () => Promise.all([...urls].map(async ([id, url]) => ({ id, why: await whyNotReady(url) })))
  return poll({ afterMs, everyMs }, probe, (answers) => {
    for (const { id, why } of answers) {
      if (why === undefined || reported.get(id) === why) continue
      reported.set(id, why)
      report(`Broker ${id} is not ready yet: ${why}`)
    }
  })
}

const READY_TIMEOUT_MS = 30_000

interface Started {
  readonly id: string
  readonly url: string
}

/**
 * Resolves when all brokers are ready, or at the timeout if a majority is: a fenced broker stays unready until its next
 * start, and the cluster works without it. Otherwise rejects with the brokers' reasons.
 */
export async function untilReady(brokers: readonly Started[], timeoutMs = READY_TIMEOUT_MS): Promise<void> {
  const deadline = performance.now() + timeoutMs
  const reasons = await Promise.all(brokers.map((broker) => waitForBroker(broker, deadline)))
  const missing = reasons.filter((reason) => reason !== undefined)
  if (brokers.length - missing.length >= majority(brokers.length)) return
  throw new CommandError(
    EXIT.unavailable,
    `The cluster is not ready after ${timeoutMs / 1_000} s: ${missing.join(' ')}`,
  )
}

/** Resolves with undefined as soon as the broker is ready, or at the deadline with the reason why it is not. */
async function waitForBroker({ id, url }: Started, deadline: number): Promise<string | undefined> {
  for (;;) {
    const why = await whyNotReady(url)
    if (why === undefined) return undefined
    if (performance.now() >= deadline) return `Broker ${id}: ${why}`
    await new Promise((retry) => setTimeout(retry, 50))
  }
}

/** Undefined if the broker is ready. */
async function whyNotReady(url: string): Promise<string | undefined> {
  const { broker, isReady, reason } = await probeReadiness(url, NO_CREDENTIALS)
  if (isReady) return undefined
  return reason ?? (broker !== undefined ? 'It gives no reason.' : 'It does not respond.')
}
