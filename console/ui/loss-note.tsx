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
  /** The change must wait for the count. */
  readonly isCounting: boolean
  /** Only a count of zero spares the user from typing the name. */
  readonly needsName: boolean
}

/** Counts again and again, because records arrive and age while the dialog is open. `nowMs` is the cluster's time. */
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
  // The last verdict stays during a count, so that the dialog does not jump with each typed digit.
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
