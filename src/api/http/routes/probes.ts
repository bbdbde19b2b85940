import type { Health } from '../../../base/status.ts'

interface Verdict {
  readonly isOk: boolean
  readonly reason: string | undefined
  readonly clockWarning?: string | undefined
}

const CLOSING: Verdict = { isOk: false, reason: 'the broker is shutting down' }

const CHECKS = {
  '/livez': ({ live, reason }) => ({ isOk: live, reason }),
  '/readyz': ({ ready, reason, clockWarning }, isClosing) =>
    isClosing ? CLOSING : { isOk: ready, reason, clockWarning },
  '/writez': ({ writeObstacle }, isClosing) =>
    isClosing ? CLOSING : { isOk: writeObstacle === undefined, reason: writeObstacle },
  '/startupz': ({ started, reason }) => ({ isOk: started, reason }),
} satisfies Record<string, (health: Health, isClosing: boolean) => Verdict>

export type ProbePath = keyof typeof CHECKS

export function isProbePath(path: string): path is ProbePath {
  return Object.hasOwn(CHECKS, path)
}

/** The same on the public and on the management port. `isShown`: the caller may see the reasons. */
export function probeResponse(
  path: ProbePath,
  health: Health,
  { isClosing, isShown }: { readonly isClosing: boolean; readonly isShown: boolean },
) {
  const { isOk, reason, clockWarning }: Verdict = CHECKS[path](health, isClosing)
  return isOk
    ? ({ status: 200, body: { status: 'ok', ...(isShown && { clockWarning }) } } as const)
    : ({ status: 503, body: { status: 'unavailable', ...(isShown && { reason, clockWarning }) } } as const)
}
