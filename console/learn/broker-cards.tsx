import { listText } from '../../src/base/display/words.ts'
import { BrokerMark } from '../ui/brokers.tsx'
import { Button } from '../ui/controls.tsx'
import { chosenIn, conflictIn, isUp, type BrokerState } from './lab/snapshot.ts'
import type { Lab } from './use-lab.ts'

const ROLES = {
  leader: 'Leader',
  candidate: 'Candidate',
  follower: 'No leader',
  down: 'Down',
  halted: 'Halted',
}

interface Props {
  lab: Lab
  hue: (broker: number) => string
}

export function BrokerCards({ lab, hue }: Props) {
  const { now } = lab
  const conflict = conflictIn(now)
  return (
    <div>
      {conflict > 0 && (
        <p class="note trouble conflict" role="alert">
          <b>
            Slot {conflict} has two chosen records: {listText(chosenIn(now)[conflict - 1]!)}.
          </b>{' '}
          Nothing can repair that.
          {now.brokers.some(({ role }) => role === 'halted') && ' A broker that notices it halts.'}
        </p>
      )}
      <ul class={`broker-cards of-${now.brokers.length}`}>
        {now.brokers.map((broker) => (
          <Card key={broker.id} {...{ broker, lab, hue, conflict }} />
        ))}
      </ul>
      <p class="row small faint log-key" hidden={lab.run.history.at(-1)?.requests.length === 0}>
        <b>
          {lab.replay.atMs === Infinity ? 'Logs at the end of the diagram:' : 'Logs at the marked moment:'}
        </b>
        <i class="entry hue-0 chosen" /> known to be chosen <i class="entry hue-0" /> on disk, not known to be
        chosen
        {hue(1) !== hue(2) && <span>The colour is that of the leader that first took the record.</span>}
      </p>
    </div>
  )
}

function Card({ broker, lab, hue, conflict }: Props & { broker: BrokerState; conflict: number }) {
  const { id, role, leader, promised, log, isSlow } = broker
  const verb = isUp(broker) ? 'Kill' : 'Start'
  return (
    <li class={`panel${isUp(broker) ? '' : ' dead'}`}>
      <div class="card-head">
        <BrokerMark broker={id} hue={hue(id)} isDown={!isUp(broker)} />
        <b>{role === 'follower' && leader !== undefined ? `Follows ${leader}` : ROLES[role]}</b>
      </div>
      <dl>
        <dt>Promised</dt>
        <dd class="mono">{promised === '0' ? '–' : promised}</dd>
        <dt>Log</dt>
        <dd class="entries">
          {log.length === 0 && <span class="faint">empty</span>}
          {log.map(({ value, proposer, isChosen }, index) => {
            const label = `Slot ${index + 1}: ${value}, ${isChosen ? 'chosen' : 'not known to be chosen'}`
            const look = `${hue(proposer)}${isChosen ? ' chosen' : ''}${isChosen && index + 1 === conflict ? ' disputed' : ''}`
            return (
              <span class={`entry ${look}`} role="img" aria-label={label} title={label}>
                {value}
              </span>
            )
          })}
        </dd>
      </dl>
      <div class="card-actions">
        <Button
          look="small"
          aria-label={`${verb} broker ${id}`}
          onClick={() => lab.act({ kind: isUp(broker) ? 'kill' : 'start', broker: id })}
        >
          {verb}
        </Button>
        <Button
          look="small"
          aria-label={`Slow disk at broker ${id}`}
          aria-pressed={isSlow}
          onClick={() => lab.act({ kind: isSlow ? 'fast' : 'slow', broker: id })}
        >
          Slow disk
        </Button>
      </div>
    </li>
  )
}
