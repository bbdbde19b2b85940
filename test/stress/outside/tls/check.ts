import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { tlsCall } from '../../../support/tls/tls-call.ts'
import { launchTlsCluster } from '../../../support/tls/tls-cluster.ts'
import { OUTSIDE, pythonEnvironment, run, testsslProgram, type CheckOutcome } from '../prepare.ts'

interface Target {
  readonly name: 'public' | 'internal'
  readonly port: number
  readonly caFile: string
  readonly folder: string
}

interface TestsslEntry {
  readonly id: string
  readonly severity: string
  readonly finding: string
}

/** Entries of testssl.sh that say nothing about the broker's ports. */
const EXPECTED: Readonly<Record<string, RegExp>> = {
  // The private CA of `synod tls init` has no server that could publish revocations (docs/guides/encryption.md).
  cert_revocation: /^Neither CRL nor OCSP URI provided/,
  // The scanner's own OpenSSL lacks Russian ciphers.
  engine_problem: /^No engine or GOST support/,
  // The scanner tries to resume with TLS 1.2, which the internal port refuses.
  sessionresumption_ticket: /^check failed because of connect problem/,
}

/** A complete scan has more entries than this. */
const ENTRIES_MIN = 60

/** Scans both ports of a broker with testssl.sh and sslyze. */
export async function checkTls(): Promise<CheckOutcome> {
  const testssl = testsslProgram()
  const python = join(pythonEnvironment('sslyze', join(OUTSIDE, 'tls/requirements.txt')), 'python')
  const folder = mkdtempSync(join(tmpdir(), 'synod-outside-'))
  const cluster = await launchTlsCluster({ folder, brokers: 1 })
  try {
    const { publicPort, internalPort, certificates, url } = cluster.brokers[0]!
    const { caFile, ca } = certificates
    const targets: Target[] = [
      { name: 'public', port: publicPort, caFile, folder },
      { name: 'internal', port: internalPort, caFile, folder },
    ]
    const scans = targets.map(async (target) => {
      const found = [...(await scanWithTestssl(testssl, target)), ...(await scanWithSslyze(python, target))]
      return found.map((finding) => `${target.name} port, ${finding}`)
    })
    const findings = (await Promise.all(scans)).flat()
    if ((await tlsCall(`${url}/readyz`, { ca })).status !== 200)
      findings.push('The broker is no longer ready.')
    if (findings.length > 0) return { kind: 'failed', sentence: ['', ...findings].join('\n  ') }
    return {
      kind: 'passed',
      sentence:
        'testssl.sh and sslyze have no finding on either port, except that the private CA has no revocation list.',
    }
  } finally {
    await cluster.stop()
    rmSync(folder, { recursive: true, force: true })
  }
}

async function scanWithTestssl(program: string, { name, port, caFile, folder }: Target): Promise<string[]> {
  const file = join(folder, `testssl-${name}.json`)
  const checks = [
    '--protocols',
    '--standard',
    '--pfs',
    '--server-preference',
    '--server-defaults',
    '--vulnerable',
  ]
  const options = ['--quiet', '--color', '0', '--warnings', 'off', '--nodns', 'none', '--ip', '127.0.0.1']
  const files = ['--add-ca', caFile, '--jsonfile', file]
  let output = ''
  await run(program, [...checks, ...options, ...files, `localhost:${port}`], {
    cwd: folder,
    onText: (text) => (output += text),
  })
  console.log(output)
  const entries = JSON.parse(readFileSync(file, 'utf8')) as TestsslEntry[]
  if (entries.length < ENTRIES_MIN) return [`testssl.sh ended after ${entries.length} checks`]
  const offersOlder = entries.some(({ id, finding }) => id === 'TLS1_2' && finding.startsWith('offered'))
  if (name === 'internal' && offersOlder) return ['testssl.sh: TLS 1.2 is offered']
  return entries
    .filter(({ severity }) => severity !== 'OK' && severity !== 'INFO')
    .filter(({ id, finding }) => EXPECTED[id]?.test(finding) !== true)
    .map(({ id, severity, finding }) => `testssl.sh: ${severity} ${id}: ${finding}`)
}

/** sslyze fails if the port does not comply with Mozilla's recommended configuration. */
async function scanWithSslyze(python: string, { port, caFile, folder }: Target): Promise<string[]> {
  const args = [
    '-m',
    'sslyze',
    '--mozilla_config',
    'intermediate',
    '--certinfo_ca_file',
    caFile,
    `localhost:${port}{127.0.0.1}`,
  ]
  let output = ''
  const code = await run(python, args, { cwd: folder, onText: (text) => (output += text) })
  console.log(output)
  if (code === 0 && output.includes('OK - Compliant')) return []
  return [`sslyze: ${output.slice(output.indexOf('COMPLIANCE AGAINST')).trim()}`]
}
