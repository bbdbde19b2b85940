import { readFileSync } from 'node:fs'
import type { Command } from 'commander'
import { loadConfig, type BrokerConfig } from '../../broker/config/config.ts'
import { internalNetwork } from '../../broker/config/network-rules.ts'
import { applyAdminOptions } from './options.ts'
import { whoAmI } from '../access/key-api.ts'
import { checkCaller, checkStrayKeys } from '../doctor/access.ts'
import { checkCluster } from '../doctor/cluster.ts'
import { ok, problem, warning, type Finding } from '../doctor/finding.ts'
import { checkGroups } from '../doctor/groups.ts'
import { CALL_TIMEOUT_MS, probeReadiness, brokerAt, probeCluster, probePartitions } from '../doctor/probe.ts'
import { checkDisk, checkFolder, checkNode, checkPort } from '../doctor/machine.ts'
import { checkPartitions } from '../doctor/partitions.ts'
import { checkCertificateFiles, checkSecrets } from '../doctor/secrets.ts'
import { CommandError, EXIT, messageOf } from '../process/errors.ts'
import { listenerUrl, NoResponseError } from '../client/errors.ts'
import { countText, outColors, type Output } from '../process/output.ts'
import { withClientOptions, type ClientOptions } from '../process/arguments.ts'
import { addConfigFlags, type ConfigFlags } from './serve.ts'

interface DoctorOptions extends ClientOptions {
  readonly config?: string
}

export function addCommand(program: Command, output: Output): void {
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
  if (config !== undefined) report(await applySettings(command, flags))
  if (config !== undefined) report(await examineMachine(config, isNamed ? config.brokerId : undefined))
  report(await examineCluster(command.opts<DoctorOptions>().url, isUrlNamed))
  if (options.json === true) output.line(JSON.stringify(findings))
  const problems = findings.filter(({ level }) => level === 'problem')
  const warnings = findings.filter(({ level }) => level === 'warning')
  if (problems.length > 0)
    throw new CommandError(
      EXIT.refused,
      `${countText(problems.length, 'problem')} and ${countText(warnings.length, 'warning')} found.`,
    )
  if (options.json !== true)
    output.line(
      warnings.length === 0 ? 'All checks passed.' : `No problems, ${countText(warnings.length, 'warning')}.`,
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
    const sentence = isNamed ? 'The settings are valid.' : 'No broker id is set. Checking the defaults.'
    const doubts = warnings.map((each) =>
      warning('settings', each, '`synod config print` shows the settings in use.'),
    )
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

/** With a broker's settings, the doctor asks that broker, as an administrator. */
function applySettings(command: Command, flags: ConfigFlags): Promise<readonly Finding[]> {
  return applyAdminOptions(command, flags).then(
    () => [],
    (error: unknown) => {
      if (!(error instanceof CommandError)) throw error
      return [problem('settings', error.message, error.hint ?? 'Correct the setting.')]
    },
  )
}

async function examineMachine(config: BrokerConfig, named: number | undefined): Promise<readonly Finding[]> {
  const answering = await brokerAt(listenerUrl(config.public))
  // A different broker on this port blocks the start like any other program.
  const broker = named === undefined || answering === String(named) ? answering : undefined
  return [
    ...(await checkFolder(config.dataFolder, named)),
    ...(await checkDisk(config.dataFolder)),
    await checkPort({ name: 'public.port', ...config.public }, broker),
    await checkPort({ name: 'internal.port', ...config.internal }, broker),
    ...checkCertificateFiles(config, internalNetwork(config).dialledHost),
  ]
}

/** An unreachable cluster is only a warning if the user gave no URL. */
async function examineCluster(url: string, isUrlNamed: boolean): Promise<readonly Finding[]> {
  try {
    const access = checkCaller(await whoAmI(url, { timeoutMs: CALL_TIMEOUT_MS }))
    if (access.level === 'problem') return [access]
    // The partitions come first, because the probes of the links can block a link that drops large packets.
    const checkingGroups = checkGroups(url)
    const partitions = await probePartitions(url).catch((error: unknown) => {
      if (!(error instanceof CommandError)) throw error
      return problem(
        'topics',
        `The state of the partitions is unknown. ${error.message}`,
        'Run doctor again, or with the URL of another broker.',
      )
    })
    const groups = await checkingGroups
    const cluster = await probeCluster(url)
    return [
      access,
      ...checkCluster(cluster),
      ...checkSecrets(cluster.brokers),
      ...('level' in partitions ? [partitions] : checkPartitions(partitions, cluster.brokers)),
      ...groups,
    ]
  } catch (error) {
    if (!(error instanceof CommandError)) throw error
    const reason = error instanceof NoResponseError ? undefined : (await probeReadiness(url)).reason
    const todo = reason ?? error.hint ?? "Check that broker's log."
    const isExpected = error instanceof NoResponseError && !isUrlNamed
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
