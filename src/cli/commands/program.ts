import { Command, CommanderError } from 'commander'
import { messageOf } from '../../base/errors.ts'
import { redact } from '../../base/redact.ts'
import { VERSION } from '../../base/version.ts'
import { CommandError, EXIT, EXIT_CODES_TEXT } from '../process/errors.ts'
import { errorColors, type Output } from '../process/output.ts'
import { printable } from '../process/text.ts'

type AddCommand = (program: Command, output: Output) => void

/** Commands are loaded on demand to keep the start fast. */
const COMMANDS: Readonly<
  Record<string, { readonly summary: string; readonly load: () => Promise<AddCommand> }>
> = {
  dev: {
    summary: 'run a whole cluster on this machine',
    load: async () => (await import('./dev.ts')).addDev,
  },
  serve: {
    summary: 'run a broker, or several with --processes',
    load: async () => (await import('./serve.ts')).addServe,
  },
  apply: {
    summary: 'make the cluster match a file of topics, groups, API keys and more',
    load: async () => (await import('./apply.ts')).addApply,
  },
  topic: {
    summary: 'list, create, show, change, trim, erase, export, import and delete topics',
    load: async () => (await import('./topic.ts')).addTopic,
  },
  group: {
    summary: 'inspect and manage consumer groups',
    load: async () => (await import('./group/group.ts')).addGroup,
  },
  webhook: {
    summary: 'send the records of a topic to a URL',
    load: async () => (await import('./webhook.ts')).addWebhook,
  },
  backup: {
    summary: 'back up a running cluster to a folder or to S3, and restore it',
    load: async () => (await import('./backup/backup.ts')).addBackup,
  },
  archive: {
    summary: 'show the archive, and pause or resume its deletions',
    load: async () => (await import('./archive.ts')).addArchive,
  },
  partition: {
    summary: 'move the replicas or the leadership of a partition',
    load: async () => (await import('./partition.ts')).addPartition,
  },
  broker: {
    summary: 'list, drain and remove brokers',
    load: async () => (await import('./broker.ts')).addBroker,
  },
  operation: {
    summary: 'list, wait for and cancel long-running operations',
    load: async () => (await import('./operation.ts')).addOperation,
  },
  'api-key': {
    summary: 'create, list, change and revoke API keys',
    load: async () => (await import('./access/key.ts')).addKey,
  },
  token: {
    summary: 'create short-lived tokens',
    load: async () => (await import('./access/key.ts')).addToken,
  },
  issuer: {
    summary: 'accept JWTs or client certificates',
    load: async () => (await import('./access/issuer.ts')).addIssuer,
  },
  whoami: {
    summary: 'show your credentials and their grants',
    load: async () => (await import('./access/whoami.ts')).addWhoami,
  },
  doctor: {
    summary: 'check this machine, the settings and the cluster',
    load: async () => (await import('./doctor.ts')).addDoctor,
  },
  config: {
    summary: 'show the settings of a broker',
    load: async () => (await import('./config.ts')).addConfig,
  },
  tls: { summary: 'create and inspect certificates', load: async () => (await import('./tls.ts')).addTls },
  'unsafe-recover': {
    summary: 'recover from one broker after the others are lost',
    load: async () => (await import('./unsafe-recover.ts')).addUnsafeRecover,
  },
  salvage: {
    summary: 'save what is intact in a damaged data folder',
    load: async () => (await import('./salvage.ts')).addSalvage,
  },
  produce: {
    summary: 'store each input line as a record',
    load: async () => (await import('./records/produce.ts')).addProduce,
  },
  schedule: {
    summary: 'set, list, show, run and cancel records for later',
    load: async () => (await import('./schedule.ts')).addSchedule,
  },
  transaction: {
    summary: 'list and abort open transactions',
    load: async () => (await import('./transaction.ts')).addTransaction,
  },
  tail: {
    summary: 'print records as they arrive',
    load: async () => (await import('./records/tail.ts')).addTail,
  },
  value: {
    summary: 'get, set, delete and list the latest values of record keys',
    load: async () => (await import('./records/value.ts')).addValue,
  },
  work: {
    summary: 'run a command for each record of a consumer group',
    load: async () => (await import('./work.ts')).addWork,
  },
  cluster: {
    summary: 'show the brokers and the controller',
    load: async () => (await import('./cluster.ts')).addCluster,
  },
  kubernetes: {
    summary: 'the steps that the Helm chart runs in its pods',
    load: async () => (await import('./kubernetes.ts')).addKubernetes,
  },
  completion: {
    summary: 'print a shell completion script',
    load: async () => (await import('./completion.ts')).addCompletion,
  },
}

const VARIABLES_TEXT = `Variables:
  SYNOD_URL           any brokers of the cluster, separated by commas
  SYNOD_API_KEY       an API key or a token
  SYNOD_API_KEY_FILE  a file that holds one instead
  SYNOD_CA_FILE       the certificate of a private CA (PEM)`

/** The program for these arguments. Only the command that they name is loaded, except for `completion`, which needs all. */
export async function buildProgram(args: readonly string[], output: Output): Promise<Command> {
  const asked = args[0] === 'help' ? args[1] : args[0]
  const program = new Command('synod')
    .description('A replicated, durable message log.')
    .version(VERSION, '--version', 'print the version')
    .helpOption('-h, --help', 'print help')
    .addHelpText('after', `\n${VARIABLES_TEXT}\n\n${EXIT_CODES_TEXT}`)
    .configureOutput({
      writeOut: (text) => output.line(text.replace(/\n$/, '')),
      writeErr: (text) => output.note(text.replace(/\n$/, '')),
    })
    .showSuggestionAfterError()
    .exitOverride()
  for (const [name, { summary, load }] of Object.entries(COMMANDS)) {
    if (name === asked || asked === 'completion') (await load())(program, output)
    else program.command(name, { hidden: name === 'kubernetes' }).description(summary)
  }
  return program
}

/** Runs the command, and prints its error and the hint if it fails. Returns the exit code. */
export async function runProgram(args: readonly string[], output: Output): Promise<number> {
  try {
    rejectCredentials(args)
    await (await buildProgram(args, output)).parseAsync(args, { from: 'user' })
    return EXIT.ok
  } catch (error) {
    // Commander has already printed its message or the help.
    if (error instanceof CommanderError) return error.exitCode === 0 ? EXIT.ok : EXIT.usage
    // Escape control characters, because the message can quote text from another tenant or from a file.
    output.note(`${errorColors.red('synod:')} ${printable(messageOf(error))}`)
    if (!(error instanceof CommandError)) return EXIT.internal
    if (error.hint !== undefined) output.note(printable(error.hint))
    return error.exitCode
  }
}

/**
 * Rejects arguments that look like credentials. Users mistake `--key`, the record key, for the API key, which every reader would then see.
 * The arguments after `--` belong to another program, and are not checked.
 */
function rejectCredentials(args: readonly string[]): void {
  const own = args.includes('--') && args[0] === 'work' ? args.slice(0, args.indexOf('--')) : args
  const isCredential = (word: string) =>
    /^(?:--[\w-]+=)?(?:synod_|eyJ)\S+$/.test(word) && redact(word) !== word
  if (args[0] === 'api-key' || args[0] === 'token' || !own.some(isCredential)) return
  throw new CommandError(EXIT.usage, 'An argument is an API key or a token, so nothing was sent.', {
    hint: 'Put credentials into the variable SYNOD_API_KEY. The option --key means the key of a record.',
  })
}
