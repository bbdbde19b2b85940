import { compareBallots, formatBallot } from '../../../../src/consensus/paxos/ballot.ts'
import type { Message, MessageKind } from '../../../../src/consensus/paxos/messages.ts'
import type { BrokerId } from '../../../../src/base/ids.ts'
import type { Judge } from '../../harness/judge.ts'
import type { ProtocolOracle } from './protocol-oracle.ts'

/** Messages that only a store without lost writes may send. */
const VOTES: ReadonlySet<MessageKind> = new Set<MessageKind>([
  'preVote',
  'preVoteGranted',
  'prepare',
  'promise',
  'acceptSync',
  'accept',
  'accepted',
  'nack',
  'readAck',
])

interface Sender {
  readonly broker: BrokerId
  readonly protocol: ProtocolOracle
  /** The sender's unapplied slots that are damaged on disk. */
  readonly damaged: ReadonlySet<number> | undefined
  readonly judge: Judge
}

/**
 * Checks an outgoing message (docs/explanation/protocol.md#messages): its promises are durable, the slots that it reports as chosen
 * are chosen, and its ballot proposes only one value per slot.
 */
export function checkMessage(sender: Sender, message: Message): void {
  const { broker, protocol, judge } = sender
  if ('commit' in message) {
    judge.demand(
      message.commit <= protocol.chosenThrough,
      'commit',
      () => `broker ${broker} reports commit index ${message.commit}, chosen is ${protocol.chosenThrough}`,
    )
  }
  if (message.kind === 'syncChunk') {
    for (const entry of message.entries)
      judge.demand(
        protocol.isChosen(entry),
        'chosen',
        () => `broker ${broker} serves slot ${entry.slot}, not chosen`,
      )
  }
  if (message.kind === 'syncReset') {
    const { slot, chain } = message.checkpoint
    const isChosen = protocol.chosen[slot - 1]?.entry.chain === chain
    judge.demand(isChosen, 'chosen', () => `broker ${broker} serves a checkpoint at ${slot}, not chosen`)
  }
  if (message.kind === 'accept' || message.kind === 'acceptSync') {
    judge.demand(
      message.ballot.broker === broker,
      'one-value-per-ballot',
      () => `broker ${broker} proposes at another broker's ballot`,
    )
    for (const entry of message.entries) {
      judge.demand(
        protocol.isProposed(message.ballot, entry),
        'one-value-per-ballot',
        () => `broker ${broker} sends another value of its ballot at slot ${entry.slot}`,
      )
    }
  }
  mustVote(sender, message)
  mustBeDurable(sender, message)
  mustBeIntact(sender, message)
  if (message.kind === 'syncRequest') mustHaveStoredConfiguration(sender, message.fromSlot)
  judge.demand(!VOTES.has(message.kind) || !protocol.isFenced(broker, configOf(message)), 'fenced', () => {
    return `broker ${broker}, which has lost writes, sends ${message.kind}`
  })
}

/** A replica must not vote with an entry that it cannot read, because it may have had the only copy. */
function mustBeIntact({ broker, damaged: slots, judge }: Sender, message: Message): void {
  if (slots === undefined || slots.size === 0) return
  const isCounted =
    (message.kind === 'promise' && !message.nonVoting) ||
    (message.kind === 'accepted' && [...slots].some((slot) => slot <= message.lastSlot))
  judge.demand(
    !isCounted,
    'durable',
    () =>
      `${message.kind} of broker ${broker} is sent although slot ${[...slots].join(', ')} is damaged there`,
  )
}

/** Only voters of a ballot's configuration may prepare, promise or accept (docs/explanation/protocol-leaders.md#reconfiguration). */
function mustVote({ broker, protocol, judge }: Sender, message: Message): void {
  const { kind } = message
  if (kind !== 'prepare' && kind !== 'promise' && kind !== 'accepted' && kind !== 'acceptSync') return
  const { config } = message.ballot
  judge.demand(
    protocol.isVoter(broker, config),
    'configuration',
    () => `broker ${broker} sends ${kind} in configuration ${config}, in which it does not vote`,
  )
}

function mustBeDurable({ broker, protocol, judge }: Sender, message: Message): void {
  const durable = protocol.durableOf(broker)
  const promised =
    message.kind === 'prepare' || message.kind === 'promise'
      ? message.ballot
      : message.kind === 'nack'
        ? message.promised
        : undefined
  if (promised !== undefined) {
    const isHeld = compareBallots(durable.promised, promised) >= 0
    judge.demand(
      isHeld,
      'durable',
      () => `${message.kind} of broker ${broker} is sent before ${formatBallot(promised)} is on disk`,
    )
  }
  if (message.kind !== 'accepted') return
  const order = compareBallots(durable.accepted, message.ballot)
  // Learning a conflicting entry truncates the log without a higher ballot. The written log is then shorter too.
  const isCut = protocol.writtenOf(broker).lastSlot < message.lastSlot
  const isHeld = order > 0 || (order === 0 && (durable.lastSlot >= message.lastSlot || isCut))
  judge.demand(
    isHeld,
    'durable',
    () => `accepted of broker ${broker} is sent before slot ${message.lastSlot} is on disk`,
  )
}

/** Former voters stop announcing a configuration to a new voter once it pulls beyond the stop-sign. */
function mustHaveStoredConfiguration({ broker, protocol, judge }: Sender, pullsFrom: number): void {
  const { number, fromSlot } = protocol.newest
  const isAdopting =
    number > 1 && protocol.isVoter(broker, number) && protocol.writtenOf(broker).configuration === number
  judge.demand(
    !isAdopting || pullsFrom <= fromSlot || (protocol.durableOf(broker).configuration ?? number) === number,
    'durable',
    () => `broker ${broker} pulls in configuration ${number} before it is on disk`,
  )
}

/** The configuration that a message belongs to. */
function configOf(message: Message): number {
  if ('ballot' in message) return message.ballot.config
  if ('configNumber' in message) return message.configNumber
  return message.kind === 'nack' ? message.promised.config : 0
}
