import { api, body } from '../api/client.ts'
import { useQuery } from '../api/hooks.ts'
import { docsLink, groupLink } from '../ui/links.ts'
import type { LoadedGroup } from './use-group.ts'

const REFRESH_MS = 30_000
const TOPICS_SHOWN = 8

/** Says that a group is Kafka's, and links to its other topics. Synod keeps one group for each topic that Kafka's group reads. */
export function KafkaUse({ group: { name, topic, kafka } }: { group: LoadedGroup }) {
  const params = { query: { prefix: name.slice(0, 249) } }
  const { data } = useQuery(name, (signal) => body(api.GET('/v1/groups', { params, signal })), REFRESH_MS)
  const others = data?.items.filter((each) => each.kafka && each.name === name && each.topic !== topic) ?? []
  return (
    <span class="kafka-use">
      This is <a href={docsLink('kafka-groups')}>a Kafka group</a>
      {kafka === 'classic' && ' of the classic protocol, which cannot be paused'}.
      {others.slice(0, TOPICS_SHOWN).map((each, index) => (
        <>
          {index === 0 ? ' It also reads ' : index === others.length - 1 ? ' and ' : ', '}
          <a href={groupLink(each.topic, name)}>{each.topic}</a>
        </>
      ))}
      {others.length > TOPICS_SHOWN ? ' and others.' : others.length > 0 && '.'}
    </span>
  )
}
