import { plural } from '../../src/base/display/words.ts'
import { RECORD_ACTIONS, type RecordAction, type RecordState } from '../../src/services/groups/port/status.ts'
import { api, body } from '../api/client.ts'
import { curlFor } from '../api/curl.ts'
import type { Schemas } from '../api/types.ts'
import { Button } from '../ui/controls.tsx'
import { Confirm } from '../ui/dialog.tsx'
import { ExactText } from '../ui/exact/exact-text.tsx'
import { countText } from '../ui/format.ts'
import { addressOf, type LoadedGroup } from './use-group.ts'

const ACTIONS = {
  retry: {
    verb: 'Retry',
    done: 'Retrying',
    effect: 'The next free worker gets them. A record that fails again uses up an attempt.',
  },
  park: {
    verb: 'Park',
    done: 'Parked',
    effect: 'A parked record gets no further attempts, and the records behind it can pass.',
  },
  replay: {
    verb: 'Replay',
    done: 'Replayed',
    effect: 'A replayed record goes to the workers again, starting at attempt 1.',
  },
  dismiss: {
    verb: 'Dismiss',
    done: 'Dismissed',
    effect: 'A dismissed record counts as done, although no worker has processed it. It stays in the topic.',
  },
}

/** The records that an action applies to: those in `records`, or else those that failed with `error`, or else all in `state`. */
interface Target {
  readonly state: Schemas['JobState']
  readonly count: number
  readonly records?: readonly string[] | undefined
  readonly error?: string | undefined
  /** The error as the user sees it. */
  readonly label?: string | undefined
}

export type Choice = Target & { readonly action: RecordAction }

interface ButtonsProps {
  group: LoadedGroup
  target: Target
  /** True for the buttons above the list, whose labels say how many records they change. */
  isMain?: boolean
  onChoose: (choice: Choice) => void
}

export function ActionButtons({ group, target, isMain = false, onChoose }: ButtonsProps) {
  const { state, count, records, label } = target
  const actions = (Object.keys(ACTIONS) as RecordAction[])
    .filter((action) =>
      state === 'waiting'
        ? action === 'park' && group.mode === 'queue'
        : RECORD_ACTIONS[action].some((each) => each === state),
    )
    // Only queues offer replay. In an ordered group, a replayed record would arrive out of order.
    .filter((action) => action !== 'replay' || group.mode === 'queue')
  const amount = !isMain || count === 1 ? '' : `${records ? '' : ' all'} ${countText(count)}`
  return (
    <div class="row">
      {actions.map((action) => {
        const text = `${ACTIONS[action].verb}${amount}${action === 'retry' ? ' now' : ''}`
        return (
          <Button
            look="small"
            needs={addressOf(group).manage}
            aria-label={isMain ? undefined : `${text}: ${label}`}
            onClick={() => onChoose({ ...target, action })}
          >
            {text}
          </Button>
        )
      })}
    </div>
  )
}

interface DialogProps extends Choice {
  group: LoadedGroup
  onDone: (result: string) => void
  onClose: () => void
}

export function ActionDialog({
  action,
  state,
  count,
  records,
  error,
  label,
  group,
  onDone,
  onClose,
}: DialogProps) {
  const { url, path } = addressOf(group)
  const { verb, done, effect } = ACTIONS[action]
  const request: Schemas['RecordAction'] = records
    ? { action, records: [...records] }
    : { action, state: state as RecordState, ...(error && { error }) }
  const act = async (): Promise<void> => {
    const { changed } = await body(
      api.POST('/v1/topics/{topic}/groups/{group}/records', { params: { path }, body: request }),
    )
    const missed = changed < count ? ` ${countText(count - changed)} had already moved on.` : ''
    onDone(`${done} ${plural(changed, 'record')}.${missed}`)
  }
  const what = records?.length === 1 ? `record ${records[0]}` : plural(count, `${state} record`)
  const { mode, paused, config } = group
  const cautions = [
    paused &&
      (action === 'retry' || action === 'replay') &&
      'The group is paused, so they wait until it is resumed.',
    action === 'park' && state === 'running' && 'Its worker may already have done a part of the work.',
    action === 'park' && mode === 'ordered' && 'An ordered group cannot replay a parked record.',
    action === 'park' &&
      config.deadLetterTopic !== null &&
      `Parked records move to the topic ${config.deadLetterTopic}.`,
  ].filter(Boolean)
  return (
    <Confirm
      title={`${verb} ${what} of ${group.name}`}
      verb={verb}
      command={curlFor(`POST ${url}/records`, request)}
      act={act}
      onClose={onClose}
    >
      {records === undefined && (
        <p>
          This applies to every record that is {state} when you confirm
          {label === undefined ? (
            '.'
          ) : (
            <>
              , and whose last error is{' '}
              <b class="job-error">
                <ExactText text={label} />
              </b>
            </>
          )}
        </p>
      )}
      <p>{effect}</p>
      {cautions.length > 0 && <p class="note attention">{cautions.join(' ')}</p>}
    </Confirm>
  )
}
