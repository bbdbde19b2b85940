import { sh } from '../../src/base/codec/shell-word.ts'
import { unredrivenText } from '../../src/base/display/group-progress.ts'
import { progressName, redriveCommand } from '../../src/services/groups/port/status.ts'
import { api, body } from '../api/client.ts'
import { problemIn } from '../api/problem.ts'
import { currentBroker } from '../api/connection.ts'
import { useQuery } from '../api/hooks.ts'
import { CodeLine } from '../ui/controls.tsx'
import { topicLink } from '../ui/links.ts'
import { lossIn } from '../../src/base/display/record-loss.ts'
import type { LoadedGroup } from './use-group.ts'

const REFRESH_MS = 5_000

/** Shows a group's dead-letter topic. The number of dead letters appears only if all partitions of that topic can be counted. */
export function DeadLetters({ group, topic }: { group: LoadedGroup; topic: string }) {
  const path = { topic, group: progressName(group) }
  const load = async (signal: AbortSignal): Promise<number | undefined> => {
    try {
      const progress = await body(api.GET('/v1/topics/{topic}/groups/{group}', { params: { path }, signal }))
      return progress.unknownPartitions === 0 ? progress.lag : undefined
    } catch (error) {
      if (problemIn(error).code !== 'group-not-found') throw error
      const { partitions } = await body(api.GET('/v1/topics/{topic}', { params: { path }, signal }))
      const { total, unknownCount } = lossIn(partitions)
      return unknownCount === 0 ? total : undefined
    }
  }
  const { data: count, problem } = useQuery(`${topic}/${path.group}`, load, REFRESH_MS)
  // Show nothing, because the group's status message already says that the dead-letter topic is gone.
  if (problem?.code === 'topic-not-found') return null
  return (
    <div class="stack dead-letters">
      <p>
        Records that this group gives up on go to the topic{' '}
        <a class="link" href={topicLink(topic)}>
          {topic}
        </a>
        . {count !== undefined && problem === undefined && unredrivenText(count)}
      </p>
      <p class="muted">
        This command copies those of this group back to {group.topic}, where every group gets them:
      </p>
      <CodeLine code={redriveCommand(group) + sh` --url ${currentBroker.value.url}`} />
    </div>
  )
}
