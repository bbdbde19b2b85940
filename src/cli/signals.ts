import { isatty } from 'node:tty'

export const STOP_SIGNALS = ['SIGINT', 'SIGTERM'] as const

/** Without a listener, SIGUSR1 makes Node open its debugger, which lets every local user run code in this process. */
export function keepDebuggerClosed(): void {
  process.on('SIGUSR1', () => {})
}

/** Log rotation and service managers send these to mean 'reload'. Synod has nothing to reload, and must not stop. */
export function ignoreReloadSignals(): void {
  for (const signal of ['SIGHUP', 'SIGUSR2'] as const) process.on(signal, () => {})
}

/** For `synod dev`: on a terminal, SIGHUP means that its window was closed. Under nohup there is no terminal. */
export function foregroundStopSignals(): readonly NodeJS.Signals[] {
  return [0, 1, 2].some((fd) => isatty(fd)) ? [...STOP_SIGNALS, 'SIGHUP'] : STOP_SIGNALS
}
