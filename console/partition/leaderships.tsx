import { BrokerMark } from '../ui/brokers.tsx'
import { durationText } from '../ui/format.ts'
import { partitionLink } from '../ui/links.ts'
import { clockText, dateTimeText, inputTime, nowMs, zoneName } from '../ui/time.ts'
import { reasonText } from './sentences.ts'
import type { Paxos } from './story.ts'

/** `shown` is the ballot whose election the diagram shows. */
export function Leaderships({
  state: { topic, partition, leaderships },
  shown,
}: {
  state: Paxos
  shown: string | undefined
}) {
  if (leaderships.length === 0)
    return <p class="muted">No running broker has seen an election of this partition.</p>
  const dayOf = (time: string | number) => inputTime(time).slice(0, 10)
  return (
    <table class="leaderships">
      <thead>
        <tr>
          <th>Ballot</th>
          <th>Leader</th>
          <th class="wide-only">Elected ({zoneName()})</th>
          <th>Why</th>
          <th class="number">
            <span class="wide-only">Without a leader</span>
            <span class="phone-only">Gap</span>
          </th>
        </tr>
      </thead>
      <tbody>
        {leaderships.map((leadership) => {
          const { ballot, leader, since, leaderlessMs } = leadership
          return (
            <tr key={ballot}>
              <th scope="row">
                <a
                  class="row-link mono"
                  href={partitionLink(topic, partition, { ballot })}
                  aria-label={`Election ${ballot}`}
                  aria-current={ballot === shown}
                  onClick={() => scrollTo(0, 0)}
                >
                  {ballot}
                </a>
              </th>
              <td>
                <BrokerMark broker={leader} />
              </td>
              <td class="muted wide-only" title={dateTimeText(since)}>
                {dayOf(since) !== dayOf(nowMs.value) && dayOf(since)} {clockText(since)}
              </td>
              <td class="muted">{reasonText(leadership)}</td>
              <td class="number">{durationText(leaderlessMs)}</td>
            </tr>
          )
        })}
      </tbody>
    </table>
  )
}
