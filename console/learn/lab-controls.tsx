import { VOTERS_MAX } from '../../src/consensus/paxos/state.ts'
import { Button, Segmented } from '../ui/controls.tsx'
import { linkName } from './lab/cluster.ts'
import { chosenIn, holdersOf, leadersIn, type Snapshot } from './lab/snapshot.ts'
import type { Request } from './lab/producer.ts'
import type { Lab } from './use-lab.ts'
import type { Lesson } from './lesson.ts'

const VALUES = 'abcdefghijklmnopqrstuvwxyz'
const SIZES = Array.from({ length: VOTERS_MAX }, (_, index) => [index + 1, index + 1] as const)
const QUORUMS = [
  ['half', 'Half'],
  ['majority', 'More than half'],
] as const
const ANSWERS = {
  waiting: 'No answer yet',
  stored: 'Stored',
  refused: 'Not stored: no leader',
  replaced: 'Not stored',
  unknown: 'No answer, so it cannot know',
}

export function Settings({ lesson: { adjustable = [] }, lab }: { lesson: Lesson; lab: Lab }) {
  const { size, quorum } = lab.run.situation
  return (
    <>
      {adjustable.includes('size') && (
        <span class="row setting-choice">
          Brokers{' '}
          <Segmented
            label="Brokers"
            options={SIZES}
            value={size}
            onChange={(value) => lab.adjust({ size: value, actions: [] })}
          />
        </span>
      )}
      {adjustable.includes('quorum') && (
        <span class="row setting-choice">
          Quorum{' '}
          <Segmented
            label="Quorum"
            options={QUORUMS}
            value={quorum}
            onChange={(value) => lab.adjust({ quorum: value })}
          />
        </span>
      )}
    </>
  )
}

/** Describes whether a record was chosen and how many disks have it, which the simulated producer cannot know. */
function fateOf({ value }: Request, now: Snapshot): string {
  const slot = chosenIn(now).findIndex((values) => values.includes(value)) + 1
  const copies = `${holdersOf(now, value).length || 'none'} of ${now.brokers.length} disks`
  return slot > 0 ? `Chosen in slot ${slot}, on ${copies}` : `On ${copies}`
}

export function Producer({ lab: { now, act } }: { lab: Lab }) {
  const value = VALUES.split('').find((letter) => now.requests.every((request) => request.value !== letter))
  const leaders = leadersIn(now).map(({ id }) => id)
  return (
    <div>
      <div class="section-head">
        <h3>Producer</h3>
        {value !== undefined &&
          (leaders.length > 1 ? leaders : [undefined]).map((broker) => (
            <Button look="small" onClick={() => act({ kind: 'propose', value, ...(broker && { broker }) })}>
              Send {broker ? `${value} to broker ${broker}` : `record ${value}`}
            </Button>
          ))}
      </div>
      {now.requests.length === 0 ? (
        <p class="faint">It has not sent a record yet.</p>
      ) : (
        <table aria-label="The producer’s records">
          <thead>
            <tr>
              <th>Record</th>
              <th>The producer heard</th>
              <th>In the cluster</th>
            </tr>
          </thead>
          <tbody>
            {now.requests.map((request) => (
              <tr>
                <td>
                  <b class="record">{request.value}</b>
                </td>
                <td class={request.answer === 'stored' ? '' : 'attention'}>
                  {ANSWERS[request.answer]}
                  {request.answer === 'stored' && <span class="faint"> after {request.tookMs} ms</span>}
                </td>
                <td class="muted">{fateOf(request, now)}</td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
    </div>
  )
}

export function Network({ lab: { now, act, scene } }: { lab: Lab }) {
  const { brokers } = scene
  if (brokers.length === 1) return null
  return (
    <div>
      <div class="section-head">
        <h3>Network</h3>
        <Button look="small" onClick={() => act({ kind: 'lose' })}>
          Lose the next message{now.losses > 0 && ` (${now.losses} pending)`}
        </Button>
      </div>
      <div class="links" role="group" aria-label="Links">
        {brokers.flatMap((a) =>
          brokers.slice(a).map((b) => {
            const isCut = now.cuts.includes(linkName(a, b))
            return (
              <Button
                look="small"
                aria-label={`${a}–${b}: cut the link`}
                aria-pressed={isCut}
                onClick={() => act({ kind: isCut ? 'restore' : 'cut', sides: [[a], [b]] })}
              >
                {a}
                {isCut ? '×' : '–'}
                {b}
              </Button>
            )
          }),
        )}
        {now.cuts.length > 0 ? (
          <Button look="small" onClick={() => act({ kind: 'restore', sides: [brokers, brokers] })}>
            Restore all links
          </Button>
        ) : (
          <span class="small faint">Press a link to cut it.</span>
        )}
      </div>
    </div>
  )
}
