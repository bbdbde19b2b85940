import { readFileSync } from 'node:fs'
import type { Command } from 'commander'
import { messageOf } from '../../base/errors.ts'
import { plural } from '../../base/display/words.ts'
import { PROCESS_ID_STEP } from '../../base/ids.ts'
import { loadConfig, type BrokerConfig } from '../../broker/config/config.ts'
import { internalNetwork, listenersOf } from '../../broker/config/network-rules.ts'
import { planProcesses, processConfig } from '../../broker/config/processes.ts'
import { atConnectedBroker } from '../client/calls.ts'
import { dataOf, type ClusterClient } from '../client/cluster-client.ts'
import type { ClientCredentials } from '../client/credentials.ts'
import { UnreachableError } from '../client/errors.ts'
import { brokerAt, listenerUrl, PROBE_TIMEOUT_MS, probeReadiness } from '../client/probe.ts'
import { checkArchive } from '../doctor/archive.ts'
import { checkCluster, checkRole } from '../doctor/cluster.ts'
import { ok, problem, warning, type Finding } from '../doctor/finding.ts'
import { checkGroups } from '../doctor/groups.ts'
import { checkDisk, checkFolder, checkNode, checkPort } from '../doctor/machine.ts'
import { checkPartitions } from '../doctor/partitions.ts'
import { probeArchive, probeCluster, probePartitions } from '../doctor/probe.ts'
import { checkCaller, checkCertificateFiles, checkSecrets, checkStrayKeys } from '../doctor/secrets.ts'
import { checkSpread } from '../doctor/spread.ts'
import { CommandError, EXIT } from '../process/errors.ts'
import { outColors, type Output } from '../process/output.ts'
import { adminClusterOf, withClientOptions, type ClientOptions } from './options.ts'
import { addConfigFlags, type ConfigFlags } from './serve.ts'
import { readRole } from '../backup/role.ts'

interface DoctorOptions extends ClientOptions {
  readonly config?: string
}

export function addDoctor(program: Command, output: Output): void {
  const command = withClientOptions(
    program
      .command('doctor')
      .description('check this machine, the broker settings and the cluster for problems'),
  )
  const flags = addConfigFlags(command)
  command.action(() => examine(command, flags(), output))
}

/** Prints each finding as soon as it is known. Exits with `refused` if there is a problem. */
async function examine(command: Command, flags: ConfigFlags, output: Output): Promise<void> {
  const options = command.opts<DoctorOptions>()
  const isUrlNamed = command.getOptionValueSource('url') !== 'default'
  const findings: Finding[] = []
  const report = (found: readonly Finding[]): void => {
    findings.push(...found)
    if (options.json !== true) for (const finding of found) output.line(textOf(finding))
  }
  report([checkNode(process.versions.node), checkClock(Date.now())])
  const { config, isNamed, found } = settingsOf(options, flags)
  report([...found, ...checkStrayKeys(settingsTexts(options))])
  let { cluster } = options
  if (config !== undefined) {
    try {
      // With a broker's settings, the doctor asks that broker, as an administrator.
      cluster = await adminClusterOf(command, flags)
    } catch (error) {
      if (!(error instanceof CommandError)) throw error
      report([problem('settings', error.message, error.hint ?? 'Correct the setting.')])
    }
    report(await examineMachine(config, isNamed ? config.brokerId : undefined, cluster.credentials))
  }
  const connected = await atConnectedBroker(cluster.with({ tryMs: PROBE_TIMEOUT_MS }))
  report(await examineCluster(connected, isUrlNamed))
  if (options.json === true) output.line(JSON.stringify(findings))
  const problems = findings.filter(({ level }) => level === 'problem')
  const warnings = findings.filter(({ level }) => level === 'warning')
  if (problems.length > 0)
    throw new CommandError(
      EXIT.refused,
      `${plural(problems.length, 'problem')} and ${plural(warnings.length, 'warning')} found.`,
    )
  if (options.json !== true)
    output.line(
      warnings.length === 0 ? 'All checks passed.' : `No problems, ${plural(warnings.length, 'warning')}.`,
    )
}

/** The local clock is the reference for the brokers' clocks, so it must be plausible. */
function checkClock(nowMs: number): Finding {
  const time = new Date(nowMs).toISOString()
  if (nowMs >= Date.UTC(2026, 0, 1)) return ok('clock', `The local clock shows ${time}.`)
  return problem('clock', `The local clock shows ${time}, which is in the past.`, 'Set the clock with NTP.')
}

/** If no broker id is configured, the checks apply to the machine in general and use a placeholder id. */
function settingsOf(options: DoctorOptions, flags: ConfigFlags) {
  const isNamed =
    options.config !== undefined ||
    flags['brokerId'] !== undefined ||
    (process.env['SYNOD_BROKER_ID'] ?? '') !== ''
  try {
    const { config, warnings } = loadConfig({
      file: options.config,
      env: process.env,
      flags: isNamed ? flags : { ...flags, brokerId: '1' },
    })
    const { note } = planProcesses(config)
    const sentence = isNamed ? 'The settings are valid.' : 'No broker id is set. Checking the defaults.'
    const doubts = warnings
      .concat(note ?? [])
      .map((each) => warning('settings', each, '`synod config print` shows the settings in use.'))
    return { config, isNamed, found: [ok('settings', sentence), ...doubts] }
  } catch (error) {
    const sentences = messageOf(error).split('\n')
    const todo = 'Correct the setting. `synod serve --help` lists all settings.'
    const found = sentences.map((sentence) => problem('settings', sentence, todo))
    return { config: undefined, isNamed, found }
  }
}

function settingsTexts({ config }: DoctorOptions): Record<string, string | undefined> {
  const variables = Object.entries(process.env).filter(([name]) => /^SYNOD_(?!KEY$)/.test(name))
  try {
    if (config !== undefined) variables.push([config, readFileSync(config, 'utf8')])
  } catch {
    // The check of the settings reports an unreadable file.
  }
  return Object.fromEntries(variables)
}

async function examineMachine(
  config: BrokerConfig,
  named: number | undefined,
  credentials: ClientCredentials,
): Promise<readonly Finding[]> {
  const answering = await brokerAt(listenerUrl(config.public), credentials)
  const { count } = planProcesses(config)
  // Check that the responding broker is the configured one. Any other broker on this port is a conflict, like any other program.
  const machine = count === 1 ? Number(answering) : Number(answering) % PROCESS_ID_STEP
  const broker = named === undefined || machine === named ? answering : undefined
  const ports = [await checkPort({ name: 'public.port', ...config.public }, broker)]
  for (let index = 0; index < count; index++) {
    const own = processConfig(config, index, count)
    const owner = count === 1 ? broker : broker && String(own.brokerId)
    for (const { name, ...address } of listenersOf(own))
      if (count > 1 || name !== 'public')
        ports.push(await checkPort({ name: `${name}.port`, ...address }, owner))
  }
  return [
    ...(await checkFolder(config.dataFolder, named)),
    ...(await checkDisk(config.dataFolder)),
    ...ports,
    ...checkCertificateFiles(config, internalNetwork(config).dialledHost),
  ]
}

/** Runs the checks of the cluster. If no broker responds and the user gave no URL, that is a warning instead of a problem. */
async function examineCluster(cluster: ClusterClient, isUrlNamed: boolean): Promise<readonly Finding[]> {
  try {
    const access = checkCaller(await dataOf(cluster.api.GET('/v1/whoami')))
    if (access.level === 'problem') return [access]
    // Check groups and partitions before probing the links between brokers: a probe can block a link that drops large packets.
    const checkingGroups = checkGroups(cluster)
    const partitions = await probePartitions(cluster).catch((error: unknown) => {
      if (!(error instanceof CommandError)) throw error
      return problem(
        'topics',
        `The state of the partitions is unknown. ${error.message}`,
        'Run doctor again, or with the URL of another broker.',
      )
    })
    const groups = await checkingGroups
    const known = 'level' in partitions ? [] : partitions
    // This fails without a controller, which other checks report.
    const readingRole = readRole(cluster).catch(() => ({}))
    const archive = await probeArchive(cluster).catch((error: unknown) => {
      if (!(error instanceof CommandError)) throw error
      return warning(
        'archive',
        `The state of the archive is unknown. ${error.message}`,
        'Run doctor again when the cluster has a controller.',
      )
    })
    const probed = await probeCluster(cluster)
    return [
      access,
      ...checkCluster(probed),
      ...checkRole(await readingRole),
      ...checkSecrets(probed.brokers),
      ...('level' in partitions ? [partitions] : checkPartitions(partitions, probed.brokers)),
      ...checkSpread(probed.brokers, known),
      ...('level' in archive
        ? known.some(({ config }) => config?.archive)
          ? [archive]
          : []
        : checkArchive(archive, known, probed.brokers)),
      ...groups,
    ]
  } catch (error) {
    if (!(error instanceof CommandError)) throw error
    const reason =
      error instanceof UnreachableError
        ? undefined
        : (await probeReadiness(cluster.url, cluster.credentials)).reason
    const todo = reason ?? error.hint ?? "Check that broker's log."
    const isExpected = error instanceof UnreachableError && !isUrlNamed
    return [(isExpected ? warning : problem)('cluster', error.message, todo)]
  }
}

function textOf({ level, sentence, todo }: Finding): string {
  const mark = {
    ok: outColors.green('ok      '),
    warning: outColors.yellow('warning '),
    problem: outColors.red('problem '),
  }
  return todo === undefined ? `${mark[level]} ${sentence}` : `${mark[level]} ${sentence}\n          ${todo}`
}
