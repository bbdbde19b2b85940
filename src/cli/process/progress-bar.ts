import { SingleBar } from 'cli-progress'

/** Starts a progress bar on standard error, if that is a terminal. */
export function progressBar(format: string, total: number): SingleBar | undefined {
  if (!process.stderr.isTTY) return undefined
  // `linewrap: true` leaves the terminal's mode alone, because after Ctrl-C it would not be restored.
  const bar = new SingleBar({
    format,
    stream: process.stderr,
    clearOnComplete: true,
    linewrap: true,
    barsize: 24,
    // Estimate the remaining time from many updates, so that it does not jump around.
    etaBuffer: 200,
    barCompleteChar: '█',
    barIncompleteChar: '░',
  })
  bar.start(total, 0, { recordCount: 0 })
  return bar
}

/** Shows `recordCount`, and a percentage if the total is known. */
export function recordProgressBar(total: number | undefined): SingleBar | undefined {
  if (total === undefined) return progressBar('{recordCount} records', 1)
  return progressBar('{bar} {percentage} % | {recordCount} records | {eta_formatted}', total)
}
