import type { Layout } from './layout.ts'
import type { Replay } from './replay.tsx'
import type { Item } from './scene.ts'
import { Figure, pathOf } from './shapes.tsx'

const KEY_STEPS: Readonly<Record<string, number>> = {
  ArrowRight: 1,
  ArrowDown: 1,
  ArrowLeft: -1,
  ArrowUp: -1,
}

interface DrawingProps {
  replay: Replay
  label: string
  hue: (broker: number) => string
  layout: Layout
  explained: readonly Item[]
  point: (item: Item | undefined) => void
}

export function Drawing(props: DrawingProps) {
  const { layout, replay, label } = props
  const { width, height, isVertical } = layout
  const nowAt = layout.along(replay.atMs)
  return (
    <svg
      width={width}
      height={height}
      role="group"
      aria-label={`${label}. The arrow keys move from one event to the next.`}
    >
      <Backdrop {...props} />
      <Items {...props} />
      <g class="labels" aria-hidden="true">
        {layout.labels.map(({ x, y, width: room, anchor, text, style, item }) => (
          <text
            class={`${style}-label${item && item.toMs > replay.atMs ? ' future' : ''}`}
            text-anchor={anchor}
            x={anchor === 'start' ? x : x + (anchor === 'end' ? room : room / 2)}
            y={y + 11}
          >
            {text}
          </text>
        ))}
      </g>
      <g
        class={`veil ${replay.pace ?? 'quick'}${replay.atMs === Infinity ? ' lifted' : ''}`}
        style={{ translate: isVertical ? `0 ${nowAt}px` : `${nowAt}px 0` }}
      >
        <rect width={width} height={height} />
        <path d={isVertical ? `M0 0H${width}` : `M0 40V${height - 20}`} />
      </g>
    </svg>
  )
}

function Backdrop({ layout, hue }: DrawingProps) {
  return (
    <g aria-hidden="true">
      {layout.bands.map((band) => (
        <rect class="band" {...band} />
      ))}
      {layout.lanes.map(({ line }) => (
        <path class="lane" d={pathOf(line)} />
      ))}
      {layout.leads.map(({ broker, line }) => (
        <path class={`leading ${hue(broker)}`} d={pathOf(line)} />
      ))}
      <path class="erased" d={layout.outages.map(pathOf).join('')} />
      <path class="outage" d={layout.outages.map(pathOf).join('')} />
      <path class="split" d={layout.splits.map(pathOf).join('')} />
      <path class="fold-edges" d={layout.folds.map(pathOf).join('')} />
      <path class="fold" d={layout.folds.map(pathOf).join('')} />
    </g>
  )
}

/** Draws the diagram's arrows, disk writes and markers. Only one of them is a tab stop; the arrow keys reach the rest. */
function Items({ layout: { shapes, isVertical }, replay, hue, explained, point }: DrawingProps) {
  // The drawing order, from back to front: message arrows, disk writes, then event markers.
  const layers = [['arrow'], ['sync'], ['note', 'up', 'milestone', 'down']].flatMap((kinds) =>
    shapes.flatMap((shape, index) => (kinds.includes(shape.item.kind) ? [{ shape, index }] : [])),
  )
  const moveFocus = (event: KeyboardEvent & { currentTarget: Element }, index: number): void => {
    const step = KEY_STEPS[event.key]
    if (event.key === 'Enter') replay.seek(shapes[index]!.item.toMs)
    if (step === undefined) return
    event.preventDefault()
    event.currentTarget.parentElement?.querySelector<SVGElement>(`[data-index="${index + step}"]`)?.focus()
  }
  const stop = Math.max(
    0,
    shapes.findIndex(({ item }) => item === explained[0]),
  )
  return (
    <g>
      {layers.map(({ shape, index }) => {
        const { item } = shape
        const look =
          item.kind === 'sync' ? hue(item.broker) : item.kind === 'arrow' && item.isLost ? 'lost' : ''
        return (
          <g
            key={index}
            class={`item ${item.kind}-item ${look}${explained.includes(item) ? ' explained' : ''}${item.toMs > replay.atMs ? ' future' : ''}`}
            role="img"
            aria-label={item.sentence}
            data-index={index}
            tabindex={index === stop ? 0 : -1}
            onPointerEnter={() => point(item)}
            onPointerLeave={() => point(undefined)}
            onFocus={() => point(item)}
            onBlur={() => point(undefined)}
            onClick={() => replay.seek(item.toMs)}
            onKeyDown={(event) => moveFocus(event, index)}
          >
            <path class="target" d={pathOf(shape.line)} />
            <Figure shape={shape} isVertical={isVertical} />
          </g>
        )
      })}
    </g>
  )
}
