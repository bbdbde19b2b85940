import { useRef } from 'preact/hooks'
import { plural } from '../../src/base/display/words.ts'
import { BrokerMark, hueOf } from '../ui/brokers.tsx'
import { countText, durationText, UNKNOWN } from '../ui/format.ts'
import { Section } from '../ui/layout.tsx'
import { brokerLink } from '../ui/links.ts'
import { leaderOf, type Paxos } from './story.ts'

const CELLS = 40
/** Where MaxLag lies on the scale, in percent. The rest is for a replica beyond it. */
const LIMIT_AT = 85
const ROLES = {
  leader: 'leads',
  synced: 'follows',
  preparing: 'joins',
  syncing: 'catches up',
  learner: 'learner',
  unreachable: 'down',
}

interface ReplicasProps {
  state: Paxos
  down: readonly string[]
}

/** One row for each voter and learner. Without a leader, the progress is known only for the replica that responded. */
function rowsOf({ state: { voters, replicas }, down }: ReplicasProps) {
  return [...new Set([...voters, ...replicas.map(({ broker }) => broker)])]
    .sort((a, b) => Number(a) - Number(b))
    .map((broker) => ({
      broker,
      isDown: down.includes(broker),
      progress: replicas.find((one) => one.broker === broker),
    }))
}

export function LagScale(props: ReplicasProps) {
  const { maxLagMs, maxLagSlots, leader } = props.state
  const rows = rowsOf(props).map(({ progress, ...row }) => {
    const known = row.isDown || leader === undefined ? undefined : progress
    return {
      ...row,
      known,
      share: known ? Math.max(known.lagMs / maxLagMs, known.lagSlots / maxLagSlots) : 0,
    }
  })
  return (
    <Section
      title="Lag of each replica"
      aside={`MaxLag: ${durationText(maxLagMs)} or ${plural(maxLagSlots, 'slot')}`}
    >
      <table class="lag-scale">
        <tbody>
          {rows.map(({ broker, isDown, known, share }) => (
            <tr>
              <th scope="row">
                <a href={brokerLink(broker)}>
                  <BrokerMark broker={broker} isDown={isDown} />
                </a>
              </th>
              <td class={isDown ? 'trouble' : ''}>
                {isDown ? 'down' : known ? ROLES[known.state] : 'waits'}
              </td>
              <td class={`scale ${hueOf(broker)}`}>
                {known && (
                  <div style={{ '--limit': `${LIMIT_AT}%` }}>
                    <i
                      class={share > 1 ? 'beyond' : ''}
                      style={{ left: `${Math.min(100, share * LIMIT_AT)}%` }}
                    />
                  </div>
                )}
              </td>
              <td class={`number ${share > 1 ? 'attention' : 'muted'}`}>
                {!known
                  ? UNKNOWN
                  : known.lagSlots > 0
                    ? plural(known.lagSlots, 'slot')
                    : known.inSync
                      ? 'in sync'
                      : 'no lag'}
                {known && known.lagMs >= 1_000 && `, ${durationText(known.lagMs)}`}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
      {rows.some(({ share }) => share > 1) && (
        <p class="small attention">
          A replica beyond MaxLag does not count as in sync. It fetches what it lacks, and counts again below
          half of MaxLag.
        </p>
      )}
    </Section>
  )
}

export function LogEnd(props: ReplicasProps) {
  const { chosen, acceptedSlot, logEnd, accepted } = props.state
  // The highest chosen slot that this page has seen at each replica. A new leader knows nothing about a replica that is down.
  const seen = useRef(new Map<string, number>()).current
  const firstSlot = Math.max(1, acceptedSlot + 1 - CELLS)
  const slots = Array.from({ length: CELLS }, (_, index) => firstSlot + index)
  const proposerOf = (slot: number) =>
    slot > chosen
      ? leaderOf(accepted)
      : logEnd.find((run) => run.firstSlot <= slot && slot <= run.lastSlot)?.proposer
  return (
    <Section title="The end of the log" aside="Filled: chosen. Outlined: accepted. Colour: who proposed it.">
      <div class="log-end">
        {rowsOf(props).map(({ broker, isDown, progress }) => {
          // Forget what was seen of this broker's log, because a learner starts with an empty one.
          if (progress?.state === 'learner') seen.delete(broker)
          const reported = progress?.acceptedSlot ?? 0
          const proposed = isDown ? logEnd.findLast(({ proposer }) => proposer === broker)?.lastSlot : 0
          const last = Math.max(reported, proposed ?? 0, seen.get(broker) ?? 0)
          seen.set(broker, Math.min(last, chosen))
          const isUnknown = last === 0 && (isDown || progress === undefined)
          const label = isUnknown
            ? 'The end of its log is unknown'
            : `Its log ${isDown ? 'was last known to reach' : 'reaches'} slot ${countText(last)}`
          return (
            <>
              <BrokerMark broker={broker} isDown={isDown} />
              {isUnknown || (last < firstSlot && firstSlot > 1) ? (
                <p class="small faint">{label}.</p>
              ) : (
                <div class="cells" role="img" aria-label={label}>
                  {slots.map((slot) => {
                    const proposer = proposerOf(slot)
                    if (slot > last) return <i />
                    const title = `Slot ${countText(slot)}${proposer ? `, proposed by broker ${proposer}` : ''}`
                    return (
                      <i
                        class={`${hueOf(proposer)} ${slot > chosen ? 'accepted' : 'chosen'}`}
                        title={title}
                      />
                    )
                  })}
                </div>
              )}
            </>
          )
        })}
        <p class="ends small faint">
          <span>slot {countText(firstSlot)}</span>
          <span>{countText(slots.at(-1))}</span>
        </p>
      </div>
    </Section>
  )
}
