import { CodeLine } from '../ui/controls.tsx'
import { countText } from '../ui/format.ts'
import { partitionLink, topicLink } from '../ui/links.ts'
import { Empty } from '../ui/states.tsx'
import { curlFor } from './changes.tsx'
import { reasonText } from './sentences.ts'
import type { Shown } from './use-stories.ts'
import type { Paxos } from './story.ts'

const IN_MEMORY = 'Brokers keep these messages only in memory, so a restart loses them.'

/** Replaces the diagram if the brokers kept no trace. It gives the reason, and tells the user how to get a trace. */
export function MissingStory({ shown: { type, slot, ballot, feed }, state }: { shown: Shown; state: Paxos }) {
  const { topic, partition } = state
  const offer = (view: string, text: string) => (
    <a class="button" href={partitionLink(topic, partition, { view })}>
      {text}
    </a>
  )
  if (slot !== undefined) {
    const run = state.logEnd.find(({ firstSlot, lastSlot }) => firstSlot <= slot && slot <= lastSlot)
    return (
      <Empty
        title={
          slot > state.chosen
            ? `Slot ${countText(slot)} is not chosen yet`
            : `The messages of slot ${countText(slot)} were not kept`
        }
      >
        <p class="muted">
          {slot > state.chosen
            ? `The log is chosen up to slot ${countText(state.chosen)}.`
            : `The slot is chosen${run ? `: broker ${run.proposer} proposed it in ballot ${run.ballot}` : ', and its records are safe'}. Brokers remember the messages of recent slots only, and of a sample when they are busy.`}
        </p>
        {offer('slot', 'Watch the next slot live')}
      </Empty>
    )
  }
  if (type === 'slot') {
    return (
      <Empty title="Waiting for a record">
        <p class="muted">
          Store one in this partition, and its path from broker to broker appears here. Use{' '}
          <a href={topicLink(topic)}>Produce</a> on the topic’s screen, or a terminal:
        </p>
        <CodeLine
          code={curlFor({
            method: 'POST',
            path: '/v1/topics/{topic}/records',
            params: { topic },
            query: { partition },
            body: 'hello',
          })}
        />
      </Empty>
    )
  }
  if (type === 'catch-up') {
    return (
      <Empty title="No replica has had to catch up lately">
        <p class="muted">
          Stop a broker while records arrive, and start it again. This view then shows how it gets what it
          missed.
        </p>
      </Empty>
    )
  }
  const known = state.leaderships.find((leadership) => leadership.ballot === ballot)
  return (
    <Empty
      title={`The messages of ${ballot === undefined ? 'the last election' : `election ${ballot}`} were not kept`}
    >
      <p class="muted">
        {known && `${reasonText(known)}, and broker ${known.leader} was elected. `}
        {IN_MEMORY} Move the leadership to see an election now.
      </p>
      {feed.elections.length > 0 && offer('election', 'Show the last election')}
    </Empty>
  )
}
