import { Fragment } from 'preact'
import { useState } from 'preact/hooks'
import { plural } from '../../src/base/display/words.ts'
import type { Schemas } from '../api/types.ts'
import { Meter } from '../ui/charts.tsx'
import { Button } from '../ui/controls.tsx'
import { ExactText } from '../ui/exact/exact-text.tsx'
import { countText, durationText } from '../ui/format.ts'
import { Section } from '../ui/layout.tsx'
import { partitionLink, recordLink } from '../ui/links.ts'
import type { ChangeProps } from './changes.tsx'
import { addressOf } from './use-group.ts'

/** The most rows that a table shows at first. A group can have 1,000 partitions and as many members. */
const ROWS_MAX = 16

type Partition = Schemas['GroupPartition']

/** Limits a long table to its highest-ranked rows, until the user presses "Show all". */
function useWorst<Row>(rows: readonly Row[], rank: (row: Row) => number) {
  const [isAll, setAll] = useState(false)
  if (isAll || rows.length <= ROWS_MAX) return { shown: rows, more: null }
  const worst = new Set(rows.toSorted((one, other) => rank(other) - rank(one)).slice(0, ROWS_MAX))
  const more = (
    <Button look="small" onClick={() => setAll(true)}>
      Show all {countText(rows.length)}
    </Button>
  )
  return { shown: rows.filter((row) => worst.has(row)), more }
}

export function Partitions({ group, onChange }: ChangeProps) {
  const { topic, mode, partitions } = group
  const lagMax = Math.max(...partitions.map(({ lag = 0 }) => lag))
  const { shown, more } = useWorst(partitions, ({ stuck, lag }) =>
    stuck || lag === undefined ? lagMax + 1 : lag,
  )
  return (
    <Section
      title="Partitions"
      aside={
        more && (
          <>
            The {ROWS_MAX} that are furthest behind {more}
          </>
        )
      }
    >
      <table class="group-partitions">
        <thead>
          <tr>
            <th>Partition</th>
            <th class="number">Lag</th>
            <td class="share wide-only" />
            <th class="number">Next offset</th>
            {mode === 'queue' && <th class="number wide-only">Running</th>}
            <th class="number">{mode === 'queue' ? 'Delayed' : 'Member'}</th>
          </tr>
        </thead>
        <tbody>
          {shown.map((each) => {
            const { partition, lag, nextOffset, stuck, running, delayed } = each
            return (
              <Fragment key={partition}>
                <tr class={stuck && 'stuck'}>
                  <th scope="row">
                    <a href={partitionLink(topic, partition)}>
                      <span class="wide-only">{topic} / </span>
                      {partition}
                    </a>
                  </th>
                  <td class="number">{countText(lag)}</td>
                  <td class="wide-only">
                    {/* The scale is at least 100, so that a lag of a few records does not fill the bar. */}
                    <Meter share={(lag ?? 0) / Math.max(100, lagMax)} look={stuck ? 'trouble' : ''} />
                  </td>
                  <td class="number mono">{countText(nextOffset)}</td>
                  {mode === 'queue' && <td class="number wide-only">{countText(running)}</td>}
                  <td class="number holder">
                    {mode === 'queue' ? countText(delayed) : <Holder partition={each} />}
                  </td>
                </tr>
                {stuck && (
                  <tr>
                    <td class="failure" colSpan={5}>
                      <Failure group={group} partition={each} onChange={onChange} />
                    </td>
                  </tr>
                )}
              </Fragment>
            )
          })}
        </tbody>
      </table>
    </Section>
  )
}

function Failure({
  group,
  partition: { partition, nextOffset, stuck },
  onChange,
}: ChangeProps & { partition: Partition }) {
  const { attempts, reason } = stuck!
  return (
    <div class="row">
      <p class="grow">
        The delivery that starts with{' '}
        <a href={recordLink(group.topic, partition, nextOffset)}>the next record</a>{' '}
        <span class="trouble">has failed {plural(attempts, 'time')}</span>
        {reason ? (
          <>
            : <ExactText text={reason} />
          </>
        ) : (
          '.'
        )}
      </p>
      <Button
        look="small"
        needs={addressOf(group).manage}
        aria-label={`Skip the failing record of partition ${partition}`}
        onClick={() => onChange({ kind: 'seek', offsets: `${partition}@${nextOffset + 1}` })}
      >
        Skip
      </Button>
    </div>
  )
}

function Holder({ partition: { owner, releaseInMs, running } }: { partition: Partition }) {
  if (releaseInMs !== undefined) return <span class="muted">moves within {durationText(releaseInMs)}</span>
  return owner === undefined ? (
    <span class="faint">{running > 0 ? 'an HTTP worker' : 'none'}</span>
  ) : (
    <span class="owner clipped" title={owner}>
      {owner}
    </span>
  )
}

export function Members({ group, onChange }: ChangeProps) {
  const { shown, more } = useWorst(group.members, ({ heardMs }) => heardMs)
  return (
    <>
      <table class="group-members">
        <thead>
          <tr>
            <th>Name</th>
            <th>Partitions</th>
            {!group.kafka && <th class="number wide-only">In progress</th>}
            <td />
          </tr>
        </thead>
        <tbody>
          {shown.map(({ member, partitions, running, heardMs }) => (
            <tr key={member}>
              <th scope="row">
                <b>{member}</b>
                {/* Warn after half a lease of silence. A healthy member renews its lease three times per lease period. */}
                {heardMs > group.config.leaseMs / 2 && (
                  <p class="small attention">Silent for {durationText(heardMs)}</p>
                )}
              </th>
              <td>{partitions.join(', ') || <span class="faint">standby</span>}</td>
              {!group.kafka && <td class="number wide-only">{countText(running)}</td>}
              <td class="action">
                <Button
                  look="small"
                  needs={addressOf(group).manage}
                  aria-label={`Remove ${member}`}
                  onClick={() => onChange({ kind: 'remove', member })}
                >
                  Remove
                </Button>
              </td>
            </tr>
          ))}
        </tbody>
      </table>
      {more}
    </>
  )
}
