#!/usr/bin/env node
import { Command, CommanderError } from 'commander'
import { VERSION } from '../base/version.ts'
import { restartAsBrokerProcess } from './process/broker-process.ts'
import { CommandError, EXIT, EXIT_CODES_TEXT, messageOf } from './process/errors.ts'
import { errorColors, processOutput, type Output } from './process/output.ts'
import { ignoreReloadSignals, keepDebuggerClosed, stopWithNpx } from './process/signals.ts'

interface CommandModule {
  addCommand(program: Command, output: Output): void
}

const lightCommands = () => import('./commands/light.ts')

/** Commands are loaded on demand to keep the start fast. */
const COMMANDS: Readonly<
  Record<string, { readonly summary: string; readonly load: () => Promise<CommandModule> }>
> = {
  dev: { summary: 'run a whole cluster on this machine', load: () => import('./commands/dev.ts') },
  serve: { summary: 'run one broker in this process', load: () => import('./commands/serve.ts') },
  topic: {
    summary: 'list, create, show, change, trim, export, import and delete topics',
    load: async () => (await lightCommands()).topic,
  },
  group: { summary: 'inspect and manage consumer groups', load: async () => (await lightCommands()).group },
  partition: {
    summary: 'move the replicas or the leadership of a partition',
    load: async () => (await lightCommands()).partition,
  },
  broker: { summary: 'list, drain and remove brokers', load: async () => (await lightCommands()).broker },
  operation: {
    summary: 'list, wait for and cancel long-running operations',
    load: async () => (await lightCommands()).operation,
  },
  key: { summary: 'create, list, change and revoke keys', load: async () => (await lightCommands()).key },
  token: { summary: 'create short-lived tokens', load: async () => (await lightCommands()).token },
  issuer: {
    summary: 'accept JWTs or client certificates',
    load: () => import('./commands/access/issuer.ts'),
  },
  whoami: {
    summary: 'show your credentials and their grants',
    load: async () => (await lightCommands()).whoami,
  },
  doctor: {
    summary: 'check this machine, the settings and the cluster',
    load: () => import('./commands/doctor.ts'),
  },
  config: { summary: 'show the settings of a broker', load: () => import('./commands/config.ts') },
  tls: { summary: 'create and inspect certificates', load: async () => (await lightCommands()).tls },
  'unsafe-recover': {
    summary: 'recover from one broker after the others are lost',
    load: () => import('./commands/unsafe-recover.ts'),
  },
  produce: {
    summary: 'store each input line as a record',
    load: async () => (await lightCommands()).produce,
  },
  tail: { summary: 'print records as they arrive', load: () => import('./commands/tail.ts') },
  work: {
    summary: 'run a command for each record of a consumer group',
    load: () => import('./commands/work.ts'),
  },
  cluster: {
    summary: 'show the brokers and the controller',
    load: async () => (await lightCommands()).cluster,
  },
  kubernetes: {
    summary: 'the steps that the Helm chart runs in its pods',
    load: () => import('./commands/kubernetes.ts'),
  },
  completion: {
    summary: 'print a shell completion script',
    load: async () => (await lightCommands()).completion,
  },
}
const VARIABLES_TEXT = `Variables:
  SYNOD_URL       any broker of the cluster
  SYNOD_KEY       a key or a token
  SYNOD_KEY_FILE  a file that holds one instead
  SYNOD_CA_FILE   the certificate of a private CA (PEM)`
/** These commands keep running when their output cannot be written. */
const SERVERS: readonly (string | undefined)[] = ['dev', 'serve']

async function buildProgram(asked: string | undefined, output: Output): Promise<Command> {
  const program = new Command('synod')
    .description('A replicated, durable message log.')
    .version(VERSION, '--version', 'print the version')
    .helpOption('-h, --help', 'print help')
    .addHelpText('after', `\n${VARIABLES_TEXT}\n\n${EXIT_CODES_TEXT}`)
    .showSuggestionAfterError()
    .exitOverride()
  for (const [name, { summary, load }] of Object.entries(COMMANDS)) {
    if (name === asked || asked === 'completion') (await load()).addCommand(program, output)
    else program.command(name).description(summary)
  }
  return program
}

/** Prints the error and its hint. Returns the exit code. */
function explain(error: unknown): number {
  // Commander has already printed its message or the help.
  if (error instanceof CommanderError) return error.exitCode === 0 ? EXIT.ok : EXIT.usage
  process.stderr.write(`${errorColors.red('synod:')} ${messageOf(error)}\n`)
  if (error instanceof CommandError) {
    if (error.hint !== undefined) process.stderr.write(`${error.hint}\n`)
    return error.exitCode
  }
  return EXIT.internal
}

async function main(args: readonly string[]): Promise<number> {
  if (args[0] === 'serve') restartAsBrokerProcess()
  keepDebuggerClosed()
  stopWithNpx()
  if (SERVERS.includes(args[0])) ignoreReloadSignals()
  try {
    const isHelp = args[0] === 'help'
    const program = await buildProgram(isHelp ? args[1] : args[0], processOutput(SERVERS.includes(args[0])))
    await program.parseAsync([...args], { from: 'user' })
    return EXIT.ok
  } catch (error) {
    return explain(error)
  }
}

const exitCode = await main(process.argv.slice(2))
// Exit explicitly: an open standard input or a keep-alive connection would keep the process running.
process.exitCode = exitCode
if (process.stdout.writableLength === 0) process.exit()
process.stdout.once('drain', () => process.exit())
