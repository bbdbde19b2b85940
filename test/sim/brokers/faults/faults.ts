import { CONTROLLER_GROUP } from '../../../../src/base/ids.ts'
import {
  clog,
  crash,
  partition,
  pause,
  stall,
  startLater,
  type Fault,
  type FaultTools,
} from '../../harness/faults.ts'
import type { SimulatedBroker } from '../broker/broker.ts'
import { DiskError } from '../broker/process-errors.ts'
import type { BrokersContext } from '../context.ts'
import { scrub } from './corruption.ts'

/** Longer than the time after which a leader with a stalled disk is replaced. */
export const STALL_MAX_MS = 3_000

type Tools = FaultTools<BrokersContext, SimulatedBroker>

/** To add a fault, add an entry here and its rate in swarm.ts. */
export const FAULTS: readonly Fault<BrokersContext, SimulatedBroker>[] = [
  { name: 'crash', everyMs: (swarm) => swarm.crashEveryMs, inject: crash },
  { name: 'shut down', everyMs: (swarm) => swarm.shutdownEveryMs, inject: shutDown },
  { name: 'partition', everyMs: (swarm) => swarm.partitionEveryMs, inject: partition },
  { name: 'pause', everyMs: (swarm) => swarm.pauseEveryMs, inject: pause },
  { name: 'clog', everyMs: (swarm) => swarm.clogEveryMs, inject: clog },
  { name: 'break lanes', everyMs: (swarm) => swarm.laneBreakEveryMs, inject: breakLanes },
  { name: 'stall', everyMs: (swarm) => swarm.stallEveryMs, inject: (tools) => stall(tools, STALL_MAX_MS) },
  { name: 'fail a write', everyMs: (swarm) => swarm.ioErrorEveryMs, inject: failWrite },
  { name: 'fill the disk', everyMs: (swarm) => swarm.fullDiskEveryMs, inject: fillDisk },
  { name: 'flip a bit', everyMs: (swarm) => swarm.bitFlipEveryMs, inject: flipBit },
  { name: 'scrub', everyMs: (swarm) => swarm.scrubEveryMs, inject: scrubDisk },
  { name: 'set the clock', everyMs: (swarm) => swarm.clockJumpEveryMs, inject: setClock },
  {
    name: 'add a broker',
    everyMs: (swarm) => (swarm.joinerCount > 0 ? swarm.faultPhaseMs / 4 : Infinity),
    inject: addBroker,
  },
  { name: 'crash the controller', everyMs: (swarm) => swarm.controllerCrashEveryMs, inject: crashController },
  { name: 'move a leader', everyMs: (swarm) => swarm.transferEveryMs, inject: moveLeader },
  { name: 'resign', everyMs: (swarm) => swarm.resignEveryMs, inject: resign },
]

/** Starts the first broker that has never run. */
function addBroker({ context }: Tools): void {
  for (const [id, broker] of context.brokers)
    if (!context.founders.includes(id) && broker.incarnation === 0) return broker.start()
}

function crashController(tools: Tools): void {
  for (const broker of tools.context.brokers.values())
    if (broker.process?.composition.control?.group.isController === true) return crash(tools, broker)
}

function shutDown(tools: Tools): void {
  const broker = tools.any()
  broker.shutDown()
  startLater(tools, broker)
}

/**
 * Usually resets connections. Sometimes a firewall forgets them, and only their silence tells. It prefers those with a
 * response on its way: a lane that breaks often waits longer before it reconnects, so idle victims would only quieten the run.
 */
function breakLanes({ context, random, any, note }: Tools): void {
  const a = any().id
  const b = any().id
  const isSilent = random.chance(0.1)
  for (const connection of context.board.between(a, b)) {
    if (!connection.isResponding && random.chance(0.9)) continue
    if (isSilent) connection.forget()
    else connection.reset()
  }
  note(`lanes from broker ${a} to ${b} ${isSilent ? 'fall silent' : 'break'}`)
}

function failWrite({ any, note }: Tools): void {
  const broker = any()
  if (broker.disk.breakWith(new DiskError('EIO'))) note(`the next write of broker ${broker.id} fails`)
}

function fillDisk({ context, random, any, note }: Tools): void {
  const broker = any()
  broker.isDiskFull = true
  note(`the disk of broker ${broker.id} is nearly full`)
  context.queue.after(random.between(0, 6_000), () => (broker.isDiskFull = false))
}

function flipBit({ context, random, note }: Tools): void {
  if (context.victims.size === 0) return
  const id = random.pick([...context.victims])
  context.brokers.get(id)?.disk.flipBit()
  note(`a bit flips on the disk of broker ${id}`)
}

function scrubDisk({ context, random, note }: Tools): void {
  if (context.victims.size === 0) return
  const id = random.pick([...context.victims])
  note(`the disk of broker ${id} is scrubbed`)
  scrub(context.brokers.get(id) as SimulatedBroker).catch((error: unknown) => context.failed(error))
}

function setClock({ random, any, note }: Tools): void {
  const broker = any()
  const errorMs = Math.floor(random.between(-500, 500) * random.pick([1, 1, 20]))
  broker.setClockWrongBy(errorMs)
  note(`the clock of broker ${broker.id} is set wrong by ${errorMs} ms`)
}

/** Transfers a random group, possibly the controller's, to a random broker in any state. */
function moveLeader({ random, ids, any, note }: Tools): void {
  const broker = any()
  const led = broker.process?.composition.node.registry.led() ?? []
  if (led.length === 0) return
  const replica = random.pick(led)
  const to = random.pick(ids)
  replica.transfer(to).catch(() => {})
  note(`broker ${broker.id} is asked to transfer group ${replica.group} to ${to}`)
}

function resign({ context, random, note }: Tools): void {
  const isController = random.chance(0.5)
  for (const broker of context.brokers.values())
    for (const replica of broker.process?.composition.node.registry.led() ?? [])
      if (!isController || replica.group === CONTROLLER_GROUP) replica.resign()
  note(isController ? 'the controller resigns' : 'all leaders resign')
}
