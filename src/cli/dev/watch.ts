import { readCluster, type ClusterJson } from '../commands/cluster.ts'
import { isUnauthenticated } from '../client/errors.ts'

/** Describes each difference between two views of the cluster. */
export function changesBetween(before: ClusterJson, after: ClusterJson): string[] {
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

function leaderText(cluster: ClusterJson): string {
  return cluster.brokers.map(({ id, leaderCount }) => `broker ${id}: ${leaderCount}`).join(', ')
}

export interface Watch {
  stop(): void
}

const POLL_TIMEOUT_MS = 900

/** Polls the cluster and reports changes. Failed polls are skipped, because the supervisor reports broker exits. */
export function watchCluster(
  urls: () => readonly string[],
  options: { readonly everyMs: number; readonly onChange: (change: string) => void },
): Watch {
  let before: ClusterJson | undefined
  const probe = () => readFromAny(urls())
  const watch = poll({ afterMs: 0, everyMs: options.everyMs }, probe, (after) => {
    if (after === undefined) return
    if (after === 'refused') {
      watch.stop()
      return options.onChange('the cluster asks for a key, so changes of leaders are not shown here')
    }
    if (before !== undefined) changesBetween(before, after).forEach(options.onChange)
    before = after
  })
  return watch
}

/** Runs `probe` repeatedly, never concurrently. `onResult` is not called after `stop`. */
export function poll<Result>(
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

async function readFromAny(urls: readonly string[]): Promise<ClusterJson | 'refused' | undefined> {
  for (const url of urls) {
    try {
      return await readCluster(url, { timeoutMs: POLL_TIMEOUT_MS })
    } catch (error) {
      // After any other error, the next broker may respond.
      if (isUnauthenticated(error)) return 'refused'
    }
  }
  return undefined
}
