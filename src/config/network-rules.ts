import { isLoopback } from '../types/loopback.ts'
import type { Settings } from './schema.ts'
import type { Report } from './values.ts'

/** Checks that the TLS settings belong together. The broker checks the files when it starts. */
export function checkTls(settings: Settings, report: Report): void {
  for (const port of ['public', 'internal'] as const) {
    const { tls } = settings[port]
    const given = Object.keys(tls).filter((name) => name.endsWith('File'))
    const missing = ['certFile', 'keyFile'].filter((name) => !given.includes(name))
    if (given.length > 0 && missing.length > 0)
      report(
        `${port}.tls.${given[0]} also needs ${missing.map((name) => `${port}.tls.${name}`).join(' and ')}.`,
      )
  }
  const { host, tls } = settings.public
  if (!isLoopback(host) && tls.certFile === undefined && !settings.insecurePlaintext)
    report(
      `public.host ${host} is open to other machines without encryption: set public.tls (\`synod tls init\` creates the files), or insecurePlaintext if a proxy encrypts.`,
    )
}

export function checkPortsDiffer(settings: Settings, report: Report): void {
  const names = ['public', 'internal', 'management'] as const
  for (const [index, name] of names.entries()) {
    const { host, port = 0 } = settings[name]
    const same = names
      .slice(0, index)
      .find((other) => settings[other].host === host && settings[other].port === port)
    if (port !== 0 && same !== undefined) report(`${same}.port and ${name}.port are both ${port}.`)
  }
}
