import { isatty } from 'node:tty'

export const STOP_SIGNALS = ['SIGINT', 'SIGTERM'] as const
export const SECOND_SIGNAL_AFTER_MS = 500
/** Short enough that a signal to the whole process group does not count twice. */
const PARENT_CHECK_MS = SECOND_SIGNAL_AFTER_MS / 5

/** Without a listener, SIGUSR1 makes Node open its debugger, which lets every local user run code in this process. */
export function keepDebuggerClosed(): void {
  process.on('SIGUSR1', () => {})
}

/** Log rotation and service managers send these to mean 'reload'. Synod has nothing to reload, and must not stop. */
export function ignoreReloadSignals(): void {
  for (const signal of ['SIGHUP', 'SIGUSR2'] as const) process.on(signal, () => {})
}

/**
 * npx runs the command in a shell and forwards SIGTERM only to that shell. Debian's shell then exits without passing it
 * on, so this process treats the loss of its parent as the signal.
 */
export function stopWithNpx(): void {
  const { npm_lifecycle_event: event, npm_lifecycle_script: script } = process.env
  if (event !== 'npx' || !/^['"]?synod['"]?$/.test(script ?? '')) return
  // Child processes are not started by npx.
  delete process.env['npm_lifecycle_event']
  const parent = process.ppid
  const timer = setInterval(() => {
    if (process.ppid === parent) return
    clearInterval(timer)
    process.kill(process.pid, 'SIGTERM')
  }, PARENT_CHECK_MS).unref()
}

/** On a terminal, SIGHUP means that its window was closed. Under nohup there is no terminal. */
function foregroundStopSignals(): readonly NodeJS.Signals[] {
  return [0, 1, 2].some((fd) => isatty(fd)) ? [...STOP_SIGNALS, 'SIGHUP'] : STOP_SIGNALS
}

/** Resolves on the first stop signal and calls `onSecond` on later ones. */
export function stopRequest(onSecond: () => void, signals = foregroundStopSignals()): Promise<void> {
  let firstAtMs: number | undefined
  return new Promise((asked) => {
    for (const signal of signals) {
      process.on(signal, () => {
        // One Ctrl-C can arrive twice: from the terminal, and forwarded by npm.
        if (firstAtMs !== undefined && performance.now() - firstAtMs > SECOND_SIGNAL_AFTER_MS) onSecond()
        firstAtMs ??= performance.now()
        asked()
      })
    }
  })
}
