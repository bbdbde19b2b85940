import { useMemo, useRef } from 'preact/hooks'
import { useReplay } from '../diagram/replay.tsx'
import { fragment, go } from '../ui/router.ts'
import { formatSituation, withDeed, type Deed, type Situation } from './lab/actions.ts'
import { sceneOfRun, snapshotAt } from './lab/run.ts'
import { runLesson, usualSituation, type Lesson } from './lesson.ts'

/** The simulated time between the last event and the user's next action. The diagram collapses this gap. */
const PAUSE_MS = 60

/** Runs a lesson's simulation. All its inputs are in the URL, so Back undoes an action, and any state can be shared as a link. */
export function useLab(lesson: Lesson) {
  const link = fragment.value
  const run = useMemo(() => runLesson(lesson, link), [lesson, link])
  const scene = useMemo(() => sceneOfRun(run), [run])
  const replay = useReplay(scene, lesson.steps !== undefined && link === '' ? scene.fromMs : Infinity)
  const rewoundToMs = useRef<number>(undefined)
  const open = (text: string): void => go(location.pathname + (text && `#${text}`))
  const show = (situation: Situation): void => open(formatSituation(situation, usualSituation(lesson)))
  const atMs = replay.atMs === Infinity ? scene.toMs + PAUSE_MS : replay.atMs
  return {
    run,
    scene,
    replay,
    now: snapshotAt(run, replay.atMs),
    isChanged: link !== '',
    isFull: withDeed(run.situation, { kind: 'lose' }, atMs) === undefined,
    act(deed: Deed): void {
      const situation = withDeed(run.situation, deed, atMs)
      if (situation === undefined) return
      // If the user has paused the replay, stay paused: they may want to take several actions at that moment.
      const isHeld = replay.atMs !== Infinity && replay.pace === undefined && atMs !== rewoundToMs.current
      show(situation)
      replay.seek(atMs, isHeld ? undefined : 'quick')
    },
    adjust(change: Partial<Situation>): void {
      show({ ...run.situation, ...change })
      replay.seek(0, 'quick')
    },
    rewind(toMs: number): void {
      rewoundToMs.current = toMs
      open('')
      replay.seek(toMs)
    },
    play(text: string, fromMs: number): void {
      open(text)
      replay.seek(fromMs, 'quick')
    },
  }
}

export type Lab = ReturnType<typeof useLab>
