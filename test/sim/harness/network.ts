import type { EventQueue } from '../../support/event-queue.ts'
import type { Random } from '../../support/random.ts'
import type { SharedSwarm } from './swarm.ts'

interface Held {
  readonly link: number
  readonly deliver: () => void
}

/** Broker ids must be below this number. */
const STRIDE = 16
/** A partition delays at most this many messages, and drops the rest. */
const HELD_MAX = 200

/**
 * One-way links between brokers, which can lose, duplicate, reorder and delay messages. A cut link affects a message at
 * the time when it would arrive.
 */
export class Network {
  /** Called when the partitions have ended. */
  onReconnect = (): void => {}
  private readonly cutLinks = new Set<number>()
  private readonly clogUntilMs = new Map<number, number>()
  private readonly lastArrivalMs = new Map<number, number>()
  private held: Held[] = []
  private isHealed = false
  private readonly queue: EventQueue
  private readonly random: Random
  private readonly swarm: SharedSwarm

  constructor(queue: EventQueue, random: Random, swarm: SharedSwarm) {
    this.queue = queue
    this.random = random
    this.swarm = swarm
  }

  send(from: number, to: number, deliver: () => void): void {
    const { random } = this
    const link = from * STRIDE + to
    if (!this.isHealed && random.chance(this.swarm.lossRate)) return
    this.travel(link, deliver)
    if (!this.isHealed && random.chance(this.swarm.duplicateRate)) this.travel(link, deliver)
  }

  /** Only delays a packet of a connection. Its sender deals with cuts, and no packet is lost or duplicated. */
  carry(from: number, to: number, arrive: () => void): void {
    this.queue.after(this.delayOf(from * STRIDE + to), arrive)
  }

  isCut(from: number, to: number): boolean {
    return this.cutLinks.has(from * STRIDE + to)
  }

  cut(from: number, to: number): void {
    this.cutLinks.add(from * STRIDE + to)
  }

  /** Ends all partitions and releases the messages that they delayed. */
  reconnect(): void {
    this.cutLinks.clear()
    const held = this.held
    this.held = []
    for (const { link, deliver } of held) this.travel(link, deliver)
    this.onReconnect()
  }

  clog(from: number, to: number, durationMs: number): void {
    this.clogUntilMs.set(from * STRIDE + to, this.queue.nowMs + durationMs)
  }

  /** Ends loss, duplication and long delays. Messages already in a clogged link still arrive late. */
  heal(): void {
    this.isHealed = true
    this.clogUntilMs.clear()
    this.reconnect()
  }

  private delayOf(link: number): number {
    const { nowMs } = this.queue
    const delayMs = this.random.exponential(
      this.isHealed ? Math.min(5, this.swarm.delayMeanMs) : this.swarm.delayMeanMs,
    )
    let arrivalMs = Math.max(nowMs + delayMs, this.clogUntilMs.get(link) ?? 0)
    if (this.swarm.isOrdered) {
      arrivalMs = Math.max(arrivalMs, this.lastArrivalMs.get(link) ?? 0)
      this.lastArrivalMs.set(link, arrivalMs)
    }
    return arrivalMs - nowMs
  }

  private travel(link: number, deliver: () => void): void {
    this.queue.after(this.delayOf(link), () => {
      if (!this.cutLinks.has(link)) deliver()
      else if (this.held.length < HELD_MAX && this.random.chance(this.swarm.heldRate))
        this.held.push({ link, deliver })
    })
  }
}
