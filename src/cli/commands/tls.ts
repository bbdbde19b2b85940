import type { X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Command } from 'commander'
import { messageOf } from '../../base/errors.ts'
import { sh } from '../../base/codec/shell-word.ts'
import { parseCertificates } from '../../base/listener/trust-anchors.ts'
import { durationText } from '../../base/time/duration.ts'
import { CommandError, EXIT } from '../process/errors.ts'
import { outColors, type Output } from '../process/output.ts'
import { printable, table } from '../process/text.ts'
import { initFolder, type TlsFolder } from '../tls/init-folder.ts'

export function addTls(program: Command, output: Output): void {
  const tls = program.command('tls').description('create and inspect certificates')
  tls
    .command('init')
    .description('create a private CA and a certificate for each broker; run it again to add or renew one')
    .argument('<hosts...>', 'the name or IP address of each broker; join those of one broker with commas')
    .option('--folder <folder>', 'where to keep the files', 'tls')
    .option('--json', 'print JSON')
    .addHelpText('after', '\nExample:\n  synod tls init 10.0.0.1 10.0.0.2 broker-3.example.com,10.0.0.3')
    .action(async (hosts: string[], options: { folder: string; json?: boolean }) => {
      const made = await initFolder(options.folder, hosts)
      output.line(options.json === true ? JSON.stringify(made) : instructionsFor(made))
    })
  tls
    .command('show')
    .description('show the names, issuer and expiry of the certificates in a PEM file')
    .argument('<file>', 'a certificate, a chain or a list of CAs')
    .option('--json', 'print JSON')
    .action((file: string, options: { json?: boolean }) => {
      const views = readCertificates(file).map(viewOf)
      output.line(options.json === true ? JSON.stringify(views) : views.map(textOf).join('\n\n'))
    })
}

const INSTALLED = '/etc/synod/tls'

function instructionsFor({ folder, isNewCa, caFile, caKeyFile, hosts }: TlsFolder): string {
  const rows = hosts.map(({ names, certFile, keyFile, expiresAt }) => [
    names.join(', '),
    certFile,
    keyFile,
    expiresAt.slice(0, 10),
  ])
  const { names, certFile, keyFile } = hosts[0]!
  const pair = [`    certFile: ${INSTALLED}/${certFile}`, `    keyFile: ${INSTALLED}/${keyFile}`]
  return [
    isNewCa
      ? `Created a CA and these certificates in ${folder}:`
      : `Issued with the existing CA in ${folder}:`,
    '',
    table(['broker', 'certificate', 'key', 'expires'], rows),
    '',
    `Copy ${caFile} and each broker's own two files to ${INSTALLED} on its machine.`,
    `Then add the files to its settings. For ${names[0]}:`,
    '',
    ...[
      'public:',
      '  tls:',
      ...pair,
      'internal:',
      '  tls:',
      ...pair,
      `    caFile: ${INSTALLED}/${caFile}`,
    ].map((line) => `  ${outColors.cyan(line)}`),
    '',
    `Clients need only ${caFile}: ${sh`curl --cacert ${join(folder, caFile)}`} …, or SYNOD_CA_FILE for this command.`,
    `Keep ${caKeyFile} private and off the brokers. You need it only to add or renew a certificate.`,
  ].join('\n')
}

function readCertificates(file: string) {
  try {
    return parseCertificates(readFileSync(file, 'utf8'))
  } catch (error) {
    throw new CommandError(EXIT.usage, `Cannot show ${file}: ${messageOf(error)}.`)
  }
}

function textOf({ subject, names, issuer, isAuthority, expiresAt, fingerprint }: CertificateView): string {
  const leftMs = Date.parse(expiresAt) - Date.now()
  const when = leftMs > 0 ? `in ${durationText(leftMs)}` : outColors.red(`${durationText(-leftMs)} ago`)
  return [
    outColors.bold(printable(subject || '(no subject)')) + (isAuthority ? ' (a CA)' : ''),
    ...(names.length === 0 ? [] : [`  valid for  ${printable(names.join(', '))}`]),
    `  issued by  ${issuer === subject ? 'itself' : printable(issuer)}`,
    `  ${leftMs > 0 ? 'expires' : 'expired'}    ${expiresAt.slice(0, 10)}, ${when}`,
    `  SHA-256    ${fingerprint}`,
  ].join('\n')
}

interface CertificateView {
  readonly subject: string
  readonly names: readonly string[]
  readonly issuer: string
  readonly isAuthority: boolean
  readonly expiresAt: string
  readonly fingerprint: string
}

function viewOf(certificate: X509Certificate): CertificateView {
  // A certificate that names its hosts only as alternative names may have no subject at all.
  const { subject = '', issuer, subjectAltName } = certificate as Partial<X509Certificate>
  return {
    subject: subject.replaceAll('\n', ', '),
    names: subjectAltName?.split(', ').map((name) => name.replace(/^(?:DNS|IP Address|URI):/, '')) ?? [],
    issuer: issuer?.replaceAll('\n', ', ') ?? '',
    isAuthority: certificate.ca,
    expiresAt: new Date(certificate.validTo).toISOString(),
    fingerprint: certificate.fingerprint256,
  }
}
