import type { ComponentType } from 'preact'
import { hasArchive, isFarBehind } from '../../src/base/display/archive-state.ts'
import { hasKeyIndex } from '../../src/base/topic-settings.ts'
import { isStandbyCopy } from '../../src/base/standby.ts'
import { may } from '../api/caller.ts'
import { fullBrokers } from '../api/cluster.ts'
import { TopicGroups } from '../groups/group-list.tsx'
import { TopicWebhooks } from '../groups/webhook-list.tsx'
import { HeldBackNote } from '../records/held-back.tsx'
import { LatestValues } from '../records/latest-values.tsx'
import { Produce } from '../records/produce/produce.tsx'
import { Records } from '../records/records.tsx'
import { TopicSchedules } from '../schedules/schedules.tsx'
import { PageHead } from '../ui/layout.tsx'
import { docsLink, ROOT, topicLink } from '../ui/links.ts'
import { view, type ScreenProps } from '../ui/router.ts'
import { Loaded } from '../ui/states.tsx'
import { Archive } from './archive.tsx'
import { Partitions } from './partitions.tsx'
import { SchemaSentence } from './schema.tsx'
import { stoppedText, summaryOf } from './sentences.ts'
import { Settings } from './settings.tsx'
import { useTopic, type LoadedTopic } from './use-topic.ts'

interface Tab {
  /** The value of `tab` in the fragment. The first tab needs none. */
  readonly id?: string
  readonly title: string
  /** A shorter title for phones, so that more tabs fit. */
  readonly short?: string
  readonly isShown?: (topic: LoadedTopic) => boolean
  readonly Content: ComponentType<{ topic: LoadedTopic; onChanged: () => void }>
}

const TABS: readonly Tab[] = [
  { title: 'Records', Content: Records },

  {
    id: 'values',
    title: 'Latest values',
    short: 'Values',
    Content: LatestValues,
    isShown: ({ config }) => hasKeyIndex(config),
  },

  { id: 'schedules', title: 'Schedules', Content: TopicSchedules },

  { id: 'partitions', title: 'Partitions', Content: Partitions },

  { id: 'archive', title: 'Archive', Content: Archive, isShown: hasArchive },

  { id: 'groups', title: 'Consumer groups', short: 'Groups', Content: TopicGroups },

  {
    id: 'webhooks',
    title: 'Webhooks',
    Content: TopicWebhooks,
    isShown: ({ name }) => may('manage', { topic: name }),
  },

  { id: 'settings', title: 'Settings', Content: Settings },
]

export function Topic({ params: [name = ''] }: ScreenProps) {
  const query = useTopic(name)
  const topic = query.data
  const tabs = TABS.filter(({ isShown }) => topic && (isShown?.(topic) ?? true))
  const tab = tabs.find(({ id }) => id === view.value.get('tab')) ?? TABS[0]!
  return (
    <>
      <PageHead title={name} trail={[['Topics', `${ROOT}topics`]]} lead={topic && <Summary topic={topic} />}>
        {topic && <Produce topic={topic} />}
      </PageHead>
      {topic && <HeldBackNote topic={name} partitions={topic.partitions} />}
      {topic && (
        <nav class="tabs topic-tabs" aria-label="Views of this topic">
          {tabs.map(({ id, title, short = title }) => (
            <a href={topicLink(name, { tab: id })} aria-current={id === tab.id ? 'page' : undefined}>
              <span class="wide-only">{title}</span>
              <span class="phone-only">{short}</span>
            </a>
          ))}
        </nav>
      )}
      <Loaded query={query} lines={8}>
        {(loaded) => <tab.Content key={loaded.id} topic={loaded} onChanged={() => query.reload()} />}
      </Loaded>
    </>
  )
}

function Summary({ topic }: { topic: LoadedTopic }) {
  return (
    <>
      <span class="trouble" role="status">
        {stoppedText(topic, fullBrokers())}
      </span>{' '}
      {topic.config.origin !== null && (
        <>
          <span class="attention">
            {isStandbyCopy(topic) ? (
              <>
                This cluster is a <a href={docsLink('second-region')}>standby</a>, and accepts no records
                until it is promoted.
              </>
            ) : (
              <>
                This topic is being <a href={docsLink('backup')}>restored</a> from {topic.config.origin}, and
                accepts no other records.
              </>
            )}
          </span>{' '}
        </>
      )}
      {topic.isClosedForSwitch && (
        <>
          <span class="attention">
            This topic is closed for a <a href={docsLink('second-region')}>switch to another cluster</a>.
          </span>{' '}
        </>
      )}
      {topic.partitions.some((each) => each.archive?.problem ?? isFarBehind(each)) && (
        <>
          <span class="attention">
            <a href={topicLink(topic.name, { tab: 'archive' })}>The archive</a> needs attention.
          </span>{' '}
        </>
      )}
      {summaryOf(topic)}
      {topic.config.schema && <SchemaSentence topic={topic} />}
    </>
  )
}
