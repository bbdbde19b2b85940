import { GROUP_STATES } from '../../src/services/groups/port/status.ts'
import type { Schemas } from '../api/types.ts'

const TONES = { ok: '', warning: 'attention', problem: 'trouble' }

/** The name of a group's state. A newer broker may report one that this page does not know. */
export function StateName({
  verdict: { state, level },
  end = '',
}: {
  verdict: Schemas['GroupVerdict']
  end?: string
}) {
  return (
    <span class={TONES[level]}>
      {GROUP_STATES[state]?.title ?? state}
      {end}
    </span>
  )
}
