import { Button } from '../ui/controls.tsx'
import { countText } from '../ui/format.ts'

export const PAGE_SIZE = 100

interface PagerProps {
  /** From 0. */
  page: number
  total: number
  hasNext?: boolean
  onChange: (page: number) => void
}

export function Pager({ page, total, hasNext = (page + 1) * PAGE_SIZE < total, onChange }: PagerProps) {
  if (page === 0 && !hasNext) return null
  const turn = (step: number): void => {
    onChange(page + step)
    scrollTo(0, 0)
  }
  return (
    <nav class="pager row" aria-label="Pages">
      <span class="grow muted">
        {countText(page * PAGE_SIZE + 1)}–{countText(Math.min(total, (page + 1) * PAGE_SIZE))} of{' '}
        {countText(total)}
      </span>
      <Button disabled={page === 0} onClick={() => turn(-1)}>
        Previous
      </Button>
      <Button disabled={!hasNext} onClick={() => turn(1)}>
        Next
      </Button>
    </nav>
  )
}
