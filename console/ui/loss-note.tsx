import type { ComponentChildren } from 'preact'
import { useRef } from 'preact/hooks'
import {
  countLoss,
  isHarmless,
  lossText,
  type Deletion,
  type Loss,
} from '../../src/base/display/record-loss.ts'
import { api, body } from '../api/client.ts'
import { useQuery } from '../api/hooks.ts'
import type { Problem } from '../api/types.ts'

const REFRESH_MS = 3_000

interface LossCount {
  readonly data: Loss | undefined
  readonly problem: Problem | undefined
  /** True while the records to be deleted are being counted. The user cannot confirm the change until then. */
  readonly isCounting: boolean
  /** Whether the user must type the topic's name to confirm. Only a change that is known to delete nothing is exempt. */
  readonly needsName: boolean
}

/** Counts the records that a change would delete. It polls, because records arrive and age. `nowMs` gives the cluster's time. */
export function useLoss(topic: string, deletion: Deletion | undefined, nowMs: () => number): LossCount {
  const path = { topic }
  const load = async (signal: AbortSignal): Promise<Loss> => {
    const found = await body(api.GET('/v1/topics/{topic}', { params: { path }, signal }))
    return countLoss(found, deletion!, nowMs(), (query) =>
      body(api.GET('/v1/topics/{topic}/histogram', { params: { path, query }, signal })),
    )
  }
  const { data, problem } = useQuery(deletion && JSON.stringify([topic, deletion]), load, REFRESH_MS)
  const isCounting = deletion !== undefined && data === undefined && problem === undefined
  // Keep the previous value while counting, so that the confirmation field does not come and go with each typed digit.
  const needsName = useRef(false)
  if (!isCounting) needsName.current = deletion !== undefined && (problem !== undefined || !isHarmless(data))
  return { data, problem, isCounting, needsName: needsName.current }
}

export function LossNote({ loss, children }: { loss: LossCount; children?: ComponentChildren }) {
  const { data, problem } = loss
  return (
    <div class={loss.needsName ? 'note trouble' : 'note attention'} role="status">
      <b>
        {problem
          ? `The records that this deletes cannot be counted. ${problem.title}.`
          : data
            ? lossText(data)
            : 'Counting the records that this deletes…'}
      </b>
      {children && <p>{children}</p>}
    </div>
  )
}
