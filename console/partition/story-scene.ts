import { isMessage, type TraceEvent } from '../../src/consensus/trace/event.ts'
import type { Phase } from '../diagram/phases.ts'
import { sceneOf, type Item, type Scene } from '../diagram/scene.ts'
import { durationText } from '../ui/format.ts'
import { slotFacts, type Story } from './story.ts'

/** Builds the diagram of a traced slot, election or catch-up. Brokers in `down` are drawn as down, unless they have events in it. */
export function storyScene(story: Story, voters: readonly string[], down: readonly string[]): Scene {
  // Leave Learn messages out of an election's diagram. The slots before and after the election are only context.
  const events = story.events.filter(
    (event) => story.type !== 'election' || !isMessage(event) || event.message !== 'learn',
  )
  const present = new Set(events.map(({ broker }) => broker))
  const brokers = [...new Set([...voters.map(Number), ...present])].sort((a, b) => a - b)
  const fromMs = story.events[0]!.atMs
  const outages = down
    .map(Number)
    .flatMap((broker): TraceEvent[] =>
      present.has(broker) ? [] : [{ kind: 'down', broker, atMs: fromMs - 1 }],
    )
  const scene = sceneOf(brokers, [...outages, ...events], fromMs)
  if (story.type === 'slot') return slotScene(scene, story, voters.length)
  // Remove slot numbers from the arrows' labels, because the disk writes and the phase titles already show them.
  const items = scene.items.map((item) =>
    item.kind === 'arrow' ? { ...item, label: item.label.replace(/:? slots? .*/, '') } : item,
  )
  if (story.type === 'catch-up') return { ...scene, items, phases: catchUpPhases(scene) }
  return { ...scene, items, originMs: events.find(({ kind }) => kind === 'down')?.atMs }
}

function slotScene(scene: Scene, story: Story, voterCount: number): Scene {
  const facts = slotFacts(story, voterCount)
  if (facts === undefined) return scene
  const { fromMs, chosenAtMs, counted } = facts
  const labelled = (item: Item): Item => {
    if (item.kind === 'sync') return { ...item, label: `disk: ${durationText(item.toMs - item.fromMs)}` }
    return item.kind === 'milestone'
      ? { ...item, label: `chosen by ${counted.length} of ${voterCount}` }
      : item
  }
  const phases: Phase[] = [
    {
      title: 'Accept',
      detail: `${durationText(chosenAtMs - fromMs)} until it is chosen`,
      fromMs,
      toMs: chosenAtMs,
    },
    { title: 'Learn', detail: 'the producer can be answered', fromMs: chosenAtMs, toMs: scene.toMs },
  ]
  return {
    ...scene,
    items: scene.items.map(labelled),
    phases: phases.filter((phase) => phase.toMs > phase.fromMs),
  }
}

const CATCH_UP_PHASES: Readonly<Record<string, readonly [Phase['title'], string]>> = {
  prepare: ['Promise', 'shows where its log ends'],
  syncRequired: ['Fetch', 'gets the chosen entries'],
  syncRequest: ['Fetch', 'gets the chosen entries'],
  prepareRequest: ['Promise', 'asks to join again'],
  acceptSync: ['Synchronize', 'gets the rest'],
  accept: ['Accept', 'gets the slots that it missed'],
}

/** Divides a catch-up into its steps. With the protocol's usual phases, all of it would be titled Synchronize. */
function catchUpPhases({ items, toMs }: Scene): Phase[] {
  const starts = items
    .flatMap((item) => {
      const [title, detail = ''] = (item.kind === 'arrow' && CATCH_UP_PHASES[item.message]) || []
      return title === undefined ? [] : { title, detail, fromMs: item.fromMs }
    })
    .sort((a, b) => a.fromMs - b.fromMs)
    .filter((start, index, all) => start.title !== all[index - 1]?.title)
  return starts.map((start, index) => ({ ...start, toMs: starts[index + 1]?.fromMs ?? toMs }))
}
