import assert from 'node:assert/strict'
import fc from 'fast-check'
import { SynodError } from '../../../src/base/errors.ts'
import { PARTITIONS_PER_TOPIC_MAX, REPLICATION_FACTOR_MAX } from '../../../src/base/topic.ts'
import { ENTRY_KIND } from '../../../src/replication/replica/state-machine.ts'
import {
  COMMANDS,
  encodeProposal,
  type MetadataCommand,
} from '../../../src/services/metadata/machine/commands.ts'
import { Metadata } from '../../../src/services/metadata/machine/metadata.ts'
import type { MetadataApplied } from '../../../src/services/metadata/machine/outcomes.ts'
import { NEXT_LEVELS, SAMPLE_LOG } from '../../system/upgrade/metadata-log.ts'
import { commandArbitrary } from '../metadata/command-arbitrary.ts'
import type { Drafted, Subject } from './contract.ts'
import { placesIn, type Draw } from './draw.ts'

/** Each command of a run is one of these, with some values from the others. */
const SAMPLES = [...SAMPLE_LOG, ...fc.sample(commandArbitrary, { seed: 1, numRuns: 300 })]
const PLACES = placesIn(SAMPLES)

export const METADATA: Subject<Metadata, MetadataApplied> = {
  kinds: COMMANDS.map(({ kind }) => kind),
  // A cluster whose level rises above a broker's own ends that broker on purpose.
  create: () => new Metadata({ ...NEXT_LEVELS, max: Infinity }),
  prelude: (draw) =>
    SAMPLE_LOG.slice(0, 5 + draw.integer(SAMPLE_LOG.length)).map((command) => proposed(command)!),
  generators: (draw, machine) =>
    Object.fromEntries(SAMPLES.map(({ kind }) => [kind, () => proposed(varied(draw, machine, kind))])),
  observe: (machine, { outcome, events }) => [
    outcome.kind === 'rejected' ? outcome.problem : outcome.kind,
    events.map(({ kind }) => kind),
    machine.loads(),
    machine.runningOperations().map(({ id }) => id),
  ],
  checkBounds(machine) {
    const topics = [...machine.topics()]
    const placements = topics.flatMap(({ partitions }) => partitions)
    assert.equal(machine.partitionCount, placements.length)
    for (const { group } of placements) assert.ok((machine.namedLeader(group)?.epoch ?? 0) < 2 ** 31)
    assert.ok(topics.every(({ partitions }) => partitions.length <= PARTITIONS_PER_TOPIC_MAX))
    for (const placement of placements) {
      const { group, replicas, learners } = placement
      assert.equal(machine.partition(group)?.placement, placement)
      assert.ok(replicas.length >= 1 && replicas.length <= REPLICATION_FACTOR_MAX)
      assert.equal(new Set(replicas).size, replicas.length)
      // Each broker that follows the placement relies on this.
      for (const broker of [...replicas, ...learners])
        assert.ok(machine.broker(broker), `Broker ${broker} is unknown.`)
    }
  },
}

function varied(draw: Draw, machine: Metadata, kind: string): MetadataCommand {
  const command = draw.distorted(draw.pick(SAMPLES.filter((sample) => sample.kind === kind)))
  const topic = draw.among(machine.topics())
  const placement = draw.among(topic?.partitions)
  const current: Record<string, unknown> = {
    requestId: `r${draw.integer(1_000)}`,
    operation: draw.among(machine.runningOperations())?.id,
    ...(topic && {
      topic: topic.name,
      topicId: topic.id,
      group: placement?.group,
      configuration: placement?.configuration,
    }),
    ...(topic && 'topicId' in command && { name: topic.name }),
  }
  for (const { name, set } of placesIn(command)) {
    if (name === 'kind' || /^\d+$/.test(name)) continue
    if (current[name] !== undefined && draw.chance(0.7)) set(current[name])
    else if (draw.chance(0.08))
      set(structuredClone(draw.among(PLACES.filter((other) => other.name === name))?.value))
  }
  return command
}

/** Undefined if the controller would not propose it. */
function proposed(command: MetadataCommand): Drafted | undefined {
  try {
    return { kind: ENTRY_KIND.DATA, body: encodeProposal(command, NEXT_LEVELS.max), about: command }
  } catch (error) {
    if (error instanceof SynodError) return undefined
    throw error
  }
}
