import { useEffect, useMemo, useState } from 'preact/hooks'
import { Icon } from '../ui/icon.tsx'
import { useShortcut } from '../ui/shortcuts.ts'
import { stepsOf, type Scene } from './scene.ts'

/** 'slow' leaves time to glance at the sentence of each step. 'quick' is just enough to follow the arrows. */
type Pace = 'slow' | 'quick'

/** The duration of one replay step. A quick replay speeds up with more brokers, because each round then has more steps. */
function stepMs(pace: Pace, { brokers }: Scene): number {
  return pace === 'slow' ? 1200 : 750 / Math.max(3, brokers.length)
}

export interface Replay {
  /** The moment that is shown. Infinity shows the whole scene, also when the scene changes. */
  readonly atMs: number
  readonly pace: Pace | undefined
  /** Shows a moment, and plays on from there if a pace is given. */
  readonly seek: (atMs: number, pace?: Pace) => void
  readonly step: (direction: 1 | -1) => void
  /** Plays or pauses. At the end, it starts over. */
  readonly toggle: () => void
}

export function useReplay(scene: Scene, startMs = Infinity): Replay {
  const [wanted, setWanted] = useState<Pick<Replay, 'atMs' | 'pace'>>({ atMs: startMs, pace: undefined })
  const steps = useMemo(() => stepsOf(scene), [scene])
  const isInside = wanted.atMs >= scene.fromMs && wanted.atMs <= scene.toMs
  const atMs = isInside ? wanted.atMs : Infinity
  const pace = isInside ? wanted.pace : undefined
  const nextMs = steps.find((ms) => ms > atMs) ?? Infinity
  const seek: Replay['seek'] = (ms, newPace) => setWanted({ atMs: ms, pace: newPace })
  useEffect(() => {
    const timer = pace && setTimeout(() => seek(nextMs, pace), stepMs(pace, scene))
    return () => clearTimeout(timer)
  }, [wanted, nextMs, pace])
  return {
    atMs,
    pace,
    seek,
    step: (direction) => seek(direction > 0 ? nextMs : (steps.findLast((ms) => ms < atMs) ?? scene.fromMs)),
    toggle: () => (pace ? seek(atMs) : seek(isInside ? atMs : scene.fromMs, 'slow')),
  }
}

export function ReplayControls({ replay }: { replay: Replay }) {
  const { atMs, pace, step, toggle } = replay
  useShortcut(',', 'Step back', () => step(-1))
  useShortcut('.', 'Step forward', () => step(1))
  return (
    <div class="segmented replay" role="group" aria-label="Replay in slow motion">
      <button type="button" aria-label="Step back" onClick={() => step(-1)}>
        <Icon name="back" size={14} /> <span class="wide-only">Step</span>
      </button>
      <button type="button" onClick={toggle}>
        <Icon name={pace ? 'pause' : 'play'} size={14} />
        {pace ? 'Pause' : atMs === Infinity ? 'Replay' : 'Play'}
      </button>
      <button
        type="button"
        aria-label="Step forward"
        aria-disabled={atMs === Infinity}
        onClick={() => step(1)}
      >
        <span class="wide-only">Step</span> <Icon name="forward" size={14} />
      </button>
    </div>
  )
}
