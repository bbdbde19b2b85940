import { useState } from 'preact/hooks'
import { api, body } from '../api/client.ts'
import { curlFor } from '../api/curl.ts'
import { useQuery } from '../api/hooks.ts'
import type { Schemas } from '../api/types.ts'
import { Field, Segmented } from '../ui/controls.tsx'
import { Confirm } from '../ui/dialog.tsx'
import { countText, durationText } from '../ui/format.ts'
import { Loaded } from '../ui/states.tsx'
import { inputTime, parseInputTime, shortTimeText, zoneName } from '../ui/time.ts'
import { seekText } from './state.ts'
import { addressOf, type LoadedGroup } from './use-group.ts'

const TARGETS = [
  ['earliest', 'Earliest'],
  ['latest', 'Latest'],
  ['time', 'A time'],
  ['offsets', 'Offsets'],
] as const
const OFFSETS = /^\d+@\d+(?:,\d+@\d+)*$/
const HOUR_MS = 3_600_000
const MOVES_MAX = 8
/** How often the preview of the seek is refreshed, because workers and producers keep running while the dialog is open. */
const REFRESH_MS = 2_000

interface SeekProps {
  group: LoadedGroup
  /** The offset after a failing record that the user wants to skip, such as 0@17. */
  offsets?: string | undefined
  onResult: (text: string) => void
  onClose: () => void
}

/** Shows the result of a dry run, and only then allows the seek. */
export function Seek({ group, offsets: given, onResult, onClose }: SeekProps) {
  const [target, setTarget] = useState<(typeof TARGETS)[number][0]>(
    given === undefined ? 'earliest' : 'offsets',
  )
  const [time, setTime] = useState(() => inputTime(Date.now() - HOUR_MS).slice(0, -4))
  const [offsets, setOffsets] = useState(given ?? '')
  const timeMs = parseInputTime(time)
  const list = offsets.replaceAll(' ', '')
  const to = {
    earliest: 'earliest',
    latest: 'latest',
    time: Number.isNaN(timeMs) ? undefined : new Date(timeMs).toISOString(),
    offsets: OFFSETS.test(list) ? list : undefined,
  }[target]

  const { url, path } = addressOf(group)
  const params = { path, header: { 'if-match': group.etag } }
  const seek = (dryRun: boolean, signal: AbortSignal | null = null) =>
    body(api.POST('/v1/topics/{topic}/groups/{group}/seek', { params, body: { to: to!, dryRun }, signal }))
  const preview = useQuery(to, (signal) => seek(true, signal), REFRESH_MS)
  const isSkip = given !== undefined && to === given
  const isOvertaken = isSkip && preview.data !== undefined && !movesForward(preview.data)
  const act = async (): Promise<void> => {
    if (isSkip && !movesForward(await seek(true))) return onResult('The group got past the record by itself.')
    const { positions, withinMs } = await seek(false)
    const delay =
      withinMs > 0 ? ` This takes effect within ${durationText(withinMs)}, when the running leases end.` : ''
    onResult(`You moved the group at ${shortTimeText(Date.now())}. ${seekText(positions, group)}${delay}`)
  }
  return (
    <Confirm
      title={`Move ${group.name} to another position`}
      verb="Seek"
      command={to && curlFor(`POST ${url}/seek`, { to }, { 'If-Match': group.etag })}
      isInvalid={preview.data === undefined || isOvertaken}
      act={act}
      onClose={onClose}
    >
      <div>
        <Segmented label="Position" options={TARGETS} value={target} onChange={setTarget} />
      </div>
      {target === 'time' && (
        <Field label="The first record at or after" hint={zoneName()}>
          <input
            class="input"
            type="datetime-local"
            step={1}
            value={time}
            onInput={(event) => setTime(event.currentTarget.value)}
          />
        </Field>
      )}
      {target === 'offsets' && (
        <Field label="The next records" hint="As partition@offset. Other partitions stay where they are.">
          <input
            class="input mono"
            placeholder="0@17, 1@12"
            value={offsets}
            onInput={(event) => setOffsets(event.currentTarget.value)}
          />
        </Field>
      )}
      {isSkip && <SkipNote isOvertaken={isOvertaken} />}
      {to !== undefined && !isOvertaken && (
        <Loaded query={preview} lines={2}>
          {({ positions }) => <Moves moves={positions} group={group} />}
        </Loaded>
      )}
    </Confirm>
  )
}

/** Whether the seek skips any records. If the failing record has succeeded meanwhile, a skip could move the group backwards. */
function movesForward({ positions }: { positions: readonly Schemas['GroupSeekPosition'][] }): boolean {
  return positions.some(({ records }) => records > 0)
}

function SkipNote({ isOvertaken }: { isOvertaken: boolean }) {
  return (
    <p class="attention">
      {isOvertaken
        ? 'The group has got past this record by itself, so there is nothing to skip.'
        : 'If the worker takes several records at once, a later one may be the cause of the failure.'}
    </p>
  )
}

function Moves({ moves, group }: { moves: readonly Schemas['GroupSeekPosition'][]; group: LoadedGroup }) {
  const moved = moves.filter(({ records }) => records !== 0)
  return (
    <>
      <p>
        <b>{seekText(moves, group)}</b> Its workers can keep running.
      </p>
      {moved.length > 0 && (
        <table class="seek-moves">
          <thead>
            <tr>
              <th>Partition</th>
              <th class="number">Next offset</th>
              <th class="number">Afterwards</th>
              <th class="number">Records</th>
            </tr>
          </thead>
          <tbody>
            {moved.slice(0, MOVES_MAX).map(({ partition, before, after, records }) => (
              <tr>
                <th scope="row">{partition}</th>
                <td class="number mono">{countText(before)}</td>
                <td class="number mono">{countText(after)}</td>
                <td class="number">
                  {countText(Math.abs(records))} {records > 0 ? 'skipped' : 'again'}
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
      {moved.length > MOVES_MAX && (
        <p class="small faint">{countText(moved.length)} partitions move in all.</p>
      )}
    </>
  )
}
