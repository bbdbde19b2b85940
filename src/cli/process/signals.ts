import { isatty } from 'node:tty'

export const STOP_SIGNALS = ['SIGINT', 'SIGTERM'] as const
export const SECOND_SIGNAL_AFTER_MS = 500
/**
 * How often to check whether npx has exited, which counts as a stop signal. One signal can reach both npx and this process. The exit must
 * then be noticed within `SECOND_SIGNAL_AFTER_MS`, or it would look like a second request to stop.
 */
const PARENT_CHECK_MS = SECOND_SIGNAL_AFTER_MS / 5

/** Without a listener, SIGUSR1 makes Node open its debugger, which lets every local user run code in this process. */
export function keepDebuggerClosed(): void {
  process.on('SIGUSR1', () => {})
}

/** Ignores SIGHUP and SIGUSR2, which log rotation and service managers send to mean 'reload'. By default they end the process. */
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
  // Remove the variable, so that child processes do not conclude that npx started them.
  delete process.env['npm_lifecycle_event']
  const parent = process.ppid
  const timer = setInterval(() => {
    if (process.ppid === parent) return
    clearInterval(timer)
    process.kill(process.pid, 'SIGTERM')
  }, PARENT_CHECK_MS).unref()
}

/** The signals that stop a command. SIGHUP counts only on a terminal, where it means that the window was closed, not under nohup. */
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
