import type { BrokerId } from '../../../src/base/ids.ts'
import type { Random } from '../../support/random.ts'
import { repeat, type SimulationContext } from './context.ts'
import type { Disk } from './disk.ts'

/** A broker of either simulator. */
interface Target {
  readonly id: BrokerId
  readonly disk: Disk
  readonly isOn: boolean
  start(): void
  crash(): void
  pause(durationMs: number): void
  /** Reports that the peer's port refuses connections. A broker with real lanes finds that out itself. */
  refusedBy?(peer: BrokerId): void
}

interface FaultContext<Broker> extends SimulationContext {
  readonly brokers: ReadonlyMap<BrokerId, Broker>
  /** Brokers that must not be restarted. */
  readonly absent?: ReadonlySet<BrokerId>
}

export interface FaultTools<Context = FaultContext<Target>, Broker = Target> {
  readonly context: Context
  readonly random: Random
  readonly ids: readonly BrokerId[]
  /** Picks a random broker. */
  any(): Broker
  note(text: string): void
}

export interface Fault<Context extends SimulationContext, Broker> {
  /** Also names the fault's random stream, so that adding a fault does not change the times of the others. */
  readonly name: string
  /** The mean interval. Infinity means never. */
  everyMs(swarm: Context['swarm']): number
  inject(tools: FaultTools<Context, Broker>): void
}

/** Injects the faults at random times until the fault phase ends. Adds the name of each injected fault to `struck`. */
export function beginFaults<Broker, Context extends FaultContext<Broker>>(
  faults: readonly Fault<Context, Broker>[],
  context: NoInfer<Context>,
  streams: Random,
  injected?: Set<string>,
): void {
  const ids = [...context.brokers.keys()]
  const note = (text: string) => context.trace.fault(text)
  for (const fault of faults) {
    const random = streams.fork(fault.name)
    const any = () => context.brokers.get(random.pick(ids))!
    repeat(context, random, fault.everyMs(context.swarm), () => {
      injected?.add(fault.name)
      fault.inject({ context, random, ids, any, note })
    })
  }
}

export function crash(tools: FaultTools, broker = tools.any()): void {
  const { context, random } = tools
  if (!broker.isOn) return
  broker.crash()
  refuse(tools, broker)
  startLater(tools, broker)
  // A power cut can hit several brokers at once.
  if (random.chance(context.swarm.togetherRate)) crash(tools)
}

export function startLater({ context, random }: FaultTools, broker: Target): void {
  context.queue.after(random.exponential(context.swarm.downMeanMs), () => {
    if (!context.absent?.has(broker.id)) broker.start()
  })
}

/** Peers that can reach the machine see refused connections. */
function refuse({ context, random }: FaultTools, broker: Target): void {
  for (const peer of context.brokers.values()) {
    if (peer === broker || context.network.isCut(peer.id, broker.id) || random.chance(0.3)) continue
    context.queue.after(random.between(50, 200), () => {
      if (!broker.isOn) peer.refusedBy?.(broker.id)
    })
  }
}

/** Isolates one broker, splits the cluster, cuts random links, or leaves only a chain of neighbors. */
export function partition({ context, random, ids, note }: FaultTools): void {
  const { network } = context
  network.reconnect()
  const isOneWay = random.chance(0.4)
  const cut = (a: BrokerId, b: BrokerId): void => {
    network.cut(a, b)
    if (!isOneWay) network.cut(b, a)
  }
  const kind = random.integer(4)
  if (kind === 0) {
    const alone = random.pick(ids)
    for (const id of ids) if (id !== alone) cut(alone, id)
  } else if (kind === 1) {
    const side = new Set(ids.filter(() => random.chance(0.5)))
    for (const a of ids) for (const b of ids) if (side.has(a) && !side.has(b)) cut(a, b)
  } else if (kind === 2) {
    for (let count = 1 + random.integer(ids.length); count > 0; count--)
      cut(random.pick(ids), random.pick(ids))
  } else {
    for (const a of ids) for (const b of ids) if (Math.abs(a - b) > 1) network.cut(a, b)
  }
  note(`partition ${kind}${isOneWay ? ', one-way' : ''}`)
  context.queue.after(random.exponential(context.swarm.partitionMeanMs), () => {
    if (!context.isHealed) network.reconnect()
  })
}

export function pause({ context, random, any, note }: FaultTools): void {
  const broker = any()
  const durationMs = random.between(0, context.swarm.pauseMaxMs)
  broker.pause(durationMs)
  note(`broker ${broker.id} pauses for ${durationMs.toFixed(0)} ms`)
}

export function clog({ context, random, ids }: FaultTools): void {
  context.network.clog(random.pick(ids), random.pick(ids), random.between(0, context.swarm.clogMaxMs))
}

export function stall({ random, any, note }: FaultTools, maxMs: number): void {
  const broker = any()
  const durationMs = random.between(0, maxMs)
  broker.disk.stall(durationMs)
  note(`the disk of broker ${broker.id} stalls for ${durationMs.toFixed(0)} ms`)
}
