import type { Metrics } from './metrics.ts'

/** Records the duration of a stage, once per batch. */
export type StageTime = (ms: number) => void

/** The stages that a record passes on this broker. docs/operations.md explains how to read them. */
export type Stages = Readonly<ReturnType<typeof buildStages>>

/** In seconds. The fastest stages take tens of microseconds. */
const BUCKETS = [
  0.00002, 0.00005, 0.0001, 0.0002, 0.0005, 0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5,
]
function buildStages(stage: (name: string, help: string) => StageTime) {
  return {
    queue: stage('queue', 'Time that the oldest record of a batch waited to be proposed.'),
    journal: stage('journal', 'Time to write and sync one journal batch.'),
    replication: stage('replication', 'Time from proposal to apply at the leader (sampled).'),
    apply: stage('apply', 'Time to apply one batch of chosen entries to the state machine.'),
    append: stage('append', 'Time from an append request to its receipt, including forwarding.'),
    fanOut: stage('fan_out', 'Time from reading records for a subscriber to writing them to its socket.'),
  }
}

/** Discards all measurements. */
export const NO_STAGES: Stages = buildStages(() => () => {})

export function countStages(metrics: Metrics): Stages {
  return buildStages((name, help) => {
    const histogram = metrics.histogram(`stage_${name}_seconds`, help, BUCKETS)
    return (ms) => histogram.observe(ms / 1_000)
  })
}
