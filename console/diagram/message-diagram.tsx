import type { ComponentChildren } from 'preact'
import { useEffect, useMemo, useRef, useState } from 'preact/hooks'
import { BrokerMark, hueOf } from '../ui/brokers.tsx'
import { durationText } from '../ui/format.ts'
import { useWidth } from '../ui/use-width.ts'
import { Drawing } from './drawing.tsx'
import { layoutOf, type Layout } from './layout.ts'
import type { Replay } from './replay.tsx'
import { itemsAt, type Item, type Scene } from './scene.ts'

interface MessageDiagramProps {
  /** From `sceneOf`. Keep it with `useMemo`: the layout is computed again for each new one. */
  scene: Scene
  /** From `useReplay(scene)`. `ReplayControls` has the buttons. */
  replay: Replay
  /** What the diagram shows, for screen readers. */
  label: string
  /** The class with a broker's hue, if the brokers are not those of this cluster. */
  hue?: (broker: number) => string
  /** Hides the caption of each replay step, for a page that explains the steps itself. */
  isQuiet?: boolean
}

/** A sequence diagram: one timeline per broker, with arrows for the messages between them. */
export function MessageDiagram({ scene, replay, label, hue = hueOf, isQuiet = false }: MessageDiagramProps) {
  const [ref, width] = useWidth()
  const layout = useMemo(() => (width > 0 ? layoutOf(scene, width) : undefined), [scene, width])
  const [pointed, point] = useState<Item>()
  const isPointing = pointed !== undefined && scene.items.includes(pointed)
  const explained = isPointing ? [pointed] : isQuiet ? [] : itemsAt(scene, replay.atMs)
  return (
    <div class="message-diagram panel">
      <div ref={ref} class={`picture ${layout?.isVertical ? 'vertical' : 'horizontal'}`}>
        {layout && (
          <>
            <div class="heads">
              {layout.lanes.map(({ broker, across }) => (
                <span style={{ [layout.isVertical ? 'left' : 'top']: `${across}px` }}>
                  <BrokerMark broker={broker} hue={hue(broker)} />
                </span>
              ))}
            </div>
            <Scroller layout={layout} replay={replay}>
              <Drawing {...{ layout, replay, label, hue, explained, point }} />
            </Scroller>
          </>
        )}
      </div>
      <div class="caption" aria-live={replay.pace || isPointing ? 'off' : 'polite'}>
        {explained.length > 0 ? (
          <p>{explained.map((item) => item.sentence).join(' ')}</p>
        ) : (
          layout && <Legend layout={layout} />
        )}
      </div>
      <ItemTable scene={scene} label={label} />
    </div>
  )
}

/** Scrolls the diagram to keep the replay's current position in view. */
function Scroller({
  layout,
  replay,
  children,
}: {
  layout: Layout
  replay: Replay
  children: ComponentChildren
}) {
  const ref = useRef<HTMLDivElement>(null)
  const wasReplaying = useRef(false)
  useEffect(() => {
    const element = ref.current
    // Scroll only during a replay, including its last step. A newly opened diagram stays at its start.
    const isFollowing = wasReplaying.current || replay.atMs !== Infinity
    wasReplaying.current = replay.atMs !== Infinity
    if (element === null || !isFollowing) return
    const [side, start, size] = layout.isVertical
      ? ['top', element.scrollTop, element.clientHeight]
      : ['left', element.scrollLeft, element.clientWidth]
    const position = layout.along(replay.atMs)
    if (position < start + 40 || position > start + size - 120)
      element.scrollTo({ [side]: position - size / 2 })
  }, [layout, replay.atMs])
  return (
    <div ref={ref} class="scroller">
      {children}
    </div>
  )
}

function Legend({ layout: { isVertical, shapes, folds } }: { layout: Layout }) {
  return (
    <ul class="legend small faint">
      <li>
        Time runs {isVertical ? 'down' : 'to the right'}. {isVertical ? 'Tap' : 'Point at'} any mark to read
        it.
      </li>
      <li>
        <i class="key-message" />
        message
      </li>
      {shapes.some(({ item }) => item.kind === 'arrow' && item.isLost) && (
        <li>
          <i class="key-message key-lost" />
          lost
        </li>
      )}
      <li>
        <i class="key-sync" />
        writing to disk
      </li>
      <li>
        <i class="key-leader" />
        leader
      </li>
      {folds.length > 0 && (
        <li>
          <i class="key-fold" />
          time skipped
        </li>
      )}
    </ul>
  )
}

function ItemTable({ scene, label }: { scene: Scene; label: string }) {
  const [isOpen, setOpen] = useState(false)
  return (
    <details onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary class="small faint">As a table</summary>
      {isOpen && (
        <table aria-label={label}>
          <thead>
            <tr>
              <th class="number">Time</th>
              <th>Phase</th>
              <th>What happens</th>
            </tr>
          </thead>
          <tbody>
            {scene.items.map(({ fromMs, toMs, sentence }) => (
              <tr>
                <td class="number">{durationText(toMs - scene.fromMs)}</td>
                <td>{scene.phases.findLast((phase) => phase.fromMs <= fromMs)?.title}</td>
                <td>{sentence}</td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
    </details>
  )
}
