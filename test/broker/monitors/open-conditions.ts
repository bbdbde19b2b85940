import { Conditions } from '../../../src/base/observability/conditions.ts'
import type { VirtualClock } from '../../support/virtual-clock.ts'

/** Conditions that keep the lines with which they begin. */
export function openConditions(clock: VirtualClock) {
  const warnings: string[] = []
  const warn = (_facts: object, message: string) => void warnings.push(message)
  return { conditions: new Conditions({ info: () => {}, warn, error: warn }, () => clock.nowMs()), warnings }
}
