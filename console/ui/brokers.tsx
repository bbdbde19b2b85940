import { SERVED } from '../api/served.ts'
import { partitionLink } from './links.ts'

const HUES = 5
const CELLS_MAX = 24

/** The class that sets `--hue` and `--on-hue`. With more than five brokers, hues would mean nothing, so all are neutral. */
export function hueOf(
  broker: string | number | undefined,
  brokers: readonly (string | number)[] = SERVED.brokers.map(({ id }) => id),
): string {
  return `hue-${brokers.length > HUES ? 0 : brokers.map(String).indexOf(String(broker)) + 1}`
}

interface BrokerMarkProps {
  broker: string | number
  isDown?: boolean
  /** Its replica is out of sync. */
  isBehind?: boolean
  isLarge?: boolean
  /** Overrides the hue, for brokers that are not those of this cluster. */
  hue?: string
}

export function BrokerMark({
  broker,
  isDown = false,
  isBehind = false,
  isLarge = false,
  hue = hueOf(broker),
}: BrokerMarkProps) {
  return (
    <span
      class={`broker-mark ${hue}${isDown ? ' down' : isBehind ? ' behind' : ''}${isLarge ? ' large' : ''}`}
      role="img"
      aria-label={`Broker ${broker}${isDown ? ', down' : isBehind ? ', out of sync' : ''}`}
    >
      {broker}
    </span>
  )
}

interface LeaderCellsProps {
  topic: string
  /** The id of each partition's leader, indexed by partition. */
  leaders: readonly (string | null | undefined)[]
  isMoved?: (partition: number) => boolean
  /** The broker to highlight. The cells of all other brokers fade. */
  pointed?: string | undefined
  /** The most cells to show. Further partitions appear only as a count. */
  cellsMax?: number
}

/** One cell per partition, which shows its leader and links to it. */
export function LeaderCells({ topic, leaders, isMoved, pointed, cellsMax = CELLS_MAX }: LeaderCellsProps) {
  const hidden = leaders.slice(cellsMax)
  const leaderless = hidden.filter((leader) => !leader).length
  return (
    <div class="leader-cells">
      {leaders.slice(0, cellsMax).map((leader, partition) => {
        const label = `Partition ${partition}: ${leader ? `broker ${leader} leads` : 'no leader'}`
        const look = `${leader ? hueOf(leader) : 'leaderless'}${isMoved?.(partition) === true ? ' moved' : ''}`
        const fade = pointed !== undefined && leader && leader !== pointed ? ' faded' : ''
        return (
          <a
            class={`cell ${look}${fade}`}
            href={partitionLink(topic, partition)}
            title={label}
            aria-label={label}
          >
            {leader}
          </a>
        )
      })}
      {hidden.length > 0 && (
        <span class={leaderless > 0 ? 'small trouble' : 'small faint'}>
          +{hidden.length}
          {leaderless > 0 && `, ${leaderless} without a leader`}
        </span>
      )}
    </div>
  )
}
