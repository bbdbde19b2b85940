import type { Replica } from '../../../../src/replication/replica/replica.ts'
import type { Effect, PaxosEvent, Write } from '../../../../src/consensus/paxos/effects.ts'
import type { Message, MessageKind } from '../../../../src/consensus/paxos/messages.ts'
import { Paxos } from '../../../../src/consensus/paxos/paxos.ts'
import { Rules } from '../../../../src/consensus/paxos/rules.ts'
import { ADMITTED } from '../../../support/admitted.ts'
import { replaced, type SharedMutant } from '../../harness/mutant.ts'
import type { Swarm } from '../swarm.ts'

export interface Mutant extends SharedMutant {
  /** Parameters that expose the bug more often than random ones. */
  readonly swarm?: Partial<Swarm>
  /** Selects messages that the network drops during the fault phase. */
  readonly losesMessage?: (message: Message) => boolean
  readonly altersMessage?: (message: Message, sender: Replica<unknown>) => Message
  /** Changes a persist after the oracles have seen it. `lastSlotBefore` is the previous end of the log. */
  readonly altersWrites?: (writes: readonly Write[], lastSlotBefore: number) => readonly Write[]
  /** Heartbeats report journal positions that are not durable yet. */
  readonly isLsnEarly?: boolean
  /** A process does not read the list of its store's earlier starts. */
  readonly forgetsStarts?: boolean
  /** A wiped disk keeps its store id. */
  readonly keepsStoreId?: boolean
}

type Patch = () => () => void

/** Replaces one decision in src/consensus/paxos/rules.ts. */
export function rule<Name extends keyof Rules>(name: Name, decide: Rules[Name]): Patch {
  return () => replaced(Rules.prototype, name, () => decide)
}

export function both(first: Patch, second: Patch): Patch {
  return () => {
    const removers = [first(), second()]
    return () => removers.reverse().forEach((remove) => remove())
  }
}

/** Intercepts the events and effects between a replica and its core. */
export function aroundStep(
  around: (
    event: PaxosEvent,
    step: (event: PaxosEvent) => readonly Effect[],
    paxos: Paxos,
  ) => readonly Effect[],
): Patch {
  return () =>
    replaced(
      Paxos.prototype,
      'step',
      (step) =>
        function (this: Paxos, event, moment) {
          return around(event, (next) => step.call(this, next, moment), this)
        },
    )
}

/** Messages of this kind do not wait for the disk. */
export function sendsEarly(kind: MessageKind): Patch {
  return aroundStep((event, step) =>
    step(event).map((effect) =>
      effect.kind === 'send' && effect.message.kind === kind ? { ...effect, after: 0 } : effect,
    ),
  )
}

/** The core is notified that each persist is durable as soon as it requests it. */
export const confirmsEarly = aroundStep((event, step) => {
  const effects = event.kind === 'persisted' ? [] : [...step(event)]
  for (const effect of effects)
    if (effect.kind === 'persist') effects.push(...step({ kind: 'persisted', id: effect.id }))
  return effects
})

/** The core may always vote, whatever the peers know about its store. */
export const skipsLossCheck = aroundStep((event, step) =>
  step(event.kind === ADMITTED.kind ? ADMITTED : event),
)
