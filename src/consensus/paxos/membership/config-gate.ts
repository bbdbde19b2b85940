import type { BrokerId } from '../../../base/ids.ts'
import type { Core } from '../core.ts'
import { sendStopSign } from '../log/learner.ts'
import { pullMore } from '../log/synchronize.ts'

/**
 * Whether to handle a message of configuration `number` (docs/explanation/protocol-leaders.md#reconfiguration). If the sender's
 * configuration is newer, pulls the missing entries. If it is older, sends the stop-sign. Both replicas must be voters.
 * `commit` is the sender's commit index.
 */
export function passesConfigGate(core: Core, from: BrokerId, number: number, commit: number): boolean {
  const own = core.configuration.number
  if (number > own) pullMore(core, from, commit)
  if (number < own) sendStopSign(core, from, commit)
  return number === own && core.isVoter && !core.awaitsSurvey && core.voters.includes(from)
}
