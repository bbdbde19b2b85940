import { pointOn, textWidth, type Line, type Point } from './labels.ts'
import { blockOf, SYNC_THICKNESS, type Shape } from './layout.ts'

const at = ({ x, y }: Point): string => `${x.toFixed(1)} ${y.toFixed(1)}`

export const pathOf = ([a, b]: Line): string => `M${at(a)}L${at(b)}`

function crossAt({ x, y }: Point, size: number): string {
  return `M${at({ x: x - size, y: y - size })}l${2 * size} ${2 * size}m0 ${-2 * size}l${-2 * size} ${2 * size}`
}

function headOf([a, b]: Line): string {
  const angle = Math.atan2(b.y - a.y, b.x - a.x)
  const barb = (turn: number): string =>
    at({ x: b.x - 8 * Math.cos(angle + turn), y: b.y - 8 * Math.sin(angle + turn) })
  return `M${at(b)}L${barb(0.38)}L${barb(-0.38)}Z`
}

/** The drawing of one item. */
export function Figure({ shape: { item, line }, isVertical }: { shape: Shape; isVertical: boolean }) {
  const [start, end] = line
  if (item.kind === 'arrow') {
    return (
      <>
        <path
          class="shaft"
          d={pathOf(line)}
          stroke-dasharray={item.message === 'learn' ? '3 3' : undefined}
        />
        {item.isLost ? <path class="cross" d={crossAt(end, 4)} /> : <path class="head" d={headOf(line)} />}
      </>
    )
  }
  if (item.kind === 'sync') {
    const block = blockOf(line, isVertical)
    const { x, y } = pointOn(line, 0.5)
    const fits = textWidth(item.label) + 4 < block.width && block.height >= SYNC_THICKNESS
    return (
      <>
        <rect {...block} rx="3" />
        {fits && (
          <text x={x} y={y + 3.5}>
            {item.label}
          </text>
        )}
      </>
    )
  }
  if (item.broker === undefined) return <path class="shaft" d={pathOf(line)} />
  if (item.kind === 'milestone') return <path class="solid" d={`M${at(start)}m0-8l8 8-8 8-8-8z`} />
  if (item.kind !== 'down') return <circle class="solid" cx={start.x} cy={start.y} r="5" />
  return (
    <>
      <path class="halo" d={crossAt(start, 6)} />
      <path class="cross" d={crossAt(start, 6)} />
    </>
  )
}
