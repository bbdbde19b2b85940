import type { DiagramEvent } from '../../diagram/events.ts'
import { sceneOf, type Scene } from '../../diagram/scene.ts'
import type { Action, Situation } from './actions.ts'
import { Cluster, linkName } from './cluster.ts'
import { notesOf } from './notes.ts'
import { snapshotOf, type Snapshot } from './snapshot.ts'

/** The simulation ends when nothing has changed for this long. The slowest reaction, a leader's resignation, takes 1.6 s. */
const REST_MS = 2000
/** If the cluster never settles, the simulation ends this long after the user's last action. */
const AFTERMATH_MAX_MS = 8000

/** The inputs of the simulation that the lesson sets, and the user cannot change. */
export interface Stage {
  /** Actions at negative times, which the diagram does not show. With a prelude, the first election is hidden too. */
  readonly prelude?: readonly Action[] | undefined
  readonly luck?: readonly number[] | undefined
}

export interface Run {
  readonly situation: Situation
  readonly events: readonly DiagramEvent[]
  /** A snapshot of the cluster after each change, oldest first. */
  readonly history: readonly (Snapshot & { readonly atMs: number })[]
}

/** Simulates the cluster until it settles. The same arguments always give the same result. */
export function run(situation: Situation, { prelude, luck }: Stage = {}): Run {
  const startMs = prelude === undefined ? 0 : -5000
  const cluster = new Cluster({ ...situation, startMs, luck })
  const actions = [...(prelude ?? []), ...situation.actions]
  const lastActionMs = Math.max(0, actions.at(-1)?.atMs ?? 0)
  const history = [{ ...snapshotOf(cluster), atMs: startMs }]
  let described = ''
  let eventCount = 0
  for (;;) {
    const atMs = Math.min(cluster.nextMs, actions[0]?.atMs ?? Infinity)
    const endMs = Math.min(
      Math.max(history.at(-1)!.atMs, lastActionMs) + REST_MS,
      lastActionMs + AFTERMATH_MAX_MS,
    )
    if (atMs > endMs + (cluster.isBusy ? REST_MS : 0)) return { situation, events: cluster.events, history }
    cluster.advance(atMs)
    while (actions[0]?.atMs === atMs) {
      const action = actions.shift()!
      cluster.events.push(...notesOf(action, snapshotOf(cluster), cluster.leader?.id))
      cluster.perform(action)
    }
    if (eventCount === cluster.events.length) continue
    eventCount = cluster.events.length
    const snapshot = snapshotOf(cluster)
    const description = JSON.stringify(snapshot)
    if (description !== described) history.push({ ...snapshot, atMs })
    described = description
  }
}

export function snapshotAt({ history }: Run, atMs: number): Snapshot {
  return history.findLast((snapshot) => snapshot.atMs <= atMs) ?? history[0]!
}

/** Converts the result of a simulation to the contents of the message diagram. */
export function sceneOfRun({ situation, events, history }: Run): Scene {
  const brokers = Array.from({ length: situation.size }, (_, index) => index + 1)
  const splits = brokers.slice(0, -1).flatMap((broker) => {
    const links = brokers.slice(0, broker).flatMap((a) => brokers.slice(broker).map((b) => linkName(a, b)))
    const isSplit = history.map(({ cuts }) => links.every((link) => cuts.includes(link)))
    const changes = history.filter((_, index) => isSplit[index] !== (isSplit[index - 1] ?? false))
    return changes.flatMap(({ atMs }, index) =>
      index % 2 === 0 ? [{ broker, fromMs: atMs, toMs: changes[index + 1]?.atMs ?? Infinity }] : [],
    )
  })
  return { ...sceneOf(brokers, events, 0), splits }
}
