// The commands that list the running, delayed and parked records of a group, and act on them.
import { randomUUID } from 'node:crypto'
import { Option } from 'commander'
import { sh } from '../../../base/codec/shell-word.ts'
import { pages, type Schemas } from 'synod-client/api'
import { itemSources, memberSources } from '../../../base/codec/json-syntax.ts'
import { listText, plural } from '../../../base/display/words.ts'
import { durationText } from '../../../base/time/duration.ts'
import {
  RECORD_ACTIONS,
  RECORD_STATES,
  type RecordAction,
  type RecordState,
} from '../../../services/groups/port/status.ts'
import { groupPath } from '../../client/calls.ts'
import { dataOf, given } from '../../client/cluster-client.ts'
import { CommandError, EXIT } from '../../process/errors.ts'
import { outColors } from '../../process/output.ts'
import { recordText, table } from '../../process/text.ts'
import { confirmationNeeded } from '../../client/deletions.ts'
import { GROUP_ROUTE, print, title, type AddSubcommand, type GroupRun } from './subcommands.ts'
import { numberText, reasonText } from './text.ts'

const REASONS_SHOWN = 5

const ACTIONS = {
  retry: { help: 'make delayed records due now', done: 'Retrying' },
  park: { help: 'cancel waiting jobs, or set delayed or running ones aside', done: 'Parked' },
  replay: { help: 'deliver parked records again, starting at attempt 1', done: 'Replayed' },
  dismiss: { help: 'treat parked records as done', done: 'Dismissed' },
} as const

interface Selection {
  readonly state?: RecordState | undefined
  readonly error?: string | undefined
  readonly all?: boolean | undefined
  readonly yes?: boolean | undefined
}

export function addRecordCommands(add: AddSubcommand): void {
  const state = (help: string, words: readonly RecordState[] = RECORD_STATES) =>
    new Option('--state <state>', help).choices(words)
  const error = () => new Option('--error <text>', 'only records with this error; ids and numbers may differ')
  add('records', 'list the running, delayed and parked records', list)
    .addOption(state('only records in this state'))
    .addOption(error())
  add('job', 'show whether one record is waiting, running, delayed, parked or finished', showJob).argument(
    '<record>',
    'as PARTITION@OFFSET, such as 0@17',
  )
  add('errors', 'count the delayed and parked records by their last error', errors)
  for (const action of Object.keys(ACTIONS) as RecordAction[]) {
    const command = add(action, ACTIONS[action].help, (run: GroupRun<Selection>, ids: string[]) =>
      act(run, action, ids),
    )
      .argument('[records...]', 'each as PARTITION@OFFSET, such as 0@17')
      .addOption(error())
      .option('--all', `all ${RECORD_ACTIONS[action][0]} records`)
    if (action === 'dismiss')
      command.option('--yes', 'confirm --all, or an --error that also takes similar ones')
    if (action === 'park')
      command.addOption(state('for --all and --error (default: delayed)', ['delayed', 'running']))
  }
}

/** Prints records as they arrive, like `synod tail`, because together they may not fit into memory. */
async function list(run: GroupRun<Selection>): Promise<void> {
  const { json, output, error } = run
  const counts: string[] = []
  for (const state of run.state === undefined ? RECORD_STATES : [run.state]) {
    let count = 0
    for await (const item of unfinished(run, state)) {
      count++
      output.line(json === true ? `{"state":"${state}",${item.slice(1)}` : itemText(item, state))
      await output.drained()
    }
    counts.push(plural(count, `${state} record`))
  }
  const all = listText(counts)
  if (json !== true) output.note(`The ${title(run)} has ${all}${error ? ' with this error' : ''}.`)
}

/** The records as JSON source text, so that their values stay exact. */
async function* unfinished(run: GroupRun<Selection>, state: RecordState): AsyncGenerator<string> {
  const load = async (page: object) => {
    const params = { path: groupPath(run), query: { state, ...(run.error && { error: run.error }), ...page } }
    const text = await dataOf(run.cluster.api.GET(`${GROUP_ROUTE}/records`, { params, parseAs: 'text' }))
    return { ...(JSON.parse(text) as Schemas['UnfinishedRecordList']), text }
  }
  for await (const { text } of pages(load)) yield* itemSources(memberSources(text).get('items') ?? '[]')
}

function itemText(item: string, state: RecordState): string {
  const record = JSON.parse(item) as Schemas['UnfinishedRecord']
  const { partition, offset, trimmed, hidden, reason } = record
  const missing = trimmed ? 'trimmed' : hidden && 'you may not read it'
  const content = missing ? `${partition}@${offset} (${missing})` : recordText(item)
  const why =
    reason === undefined ? '' : `${state === 'running' ? '; it last failed with' : ''}: ${reasonText(reason)}`
  return `${content}\n${outColors.dim(`  ${progressText(record, state)}${why}`)}`
}

function progressText(
  { attempts, holder, leasedAt, nextAttemptAt, parkedAt }: Omit<Schemas['JobStatus'], 'state'>,
  state: Schemas['JobState'],
): string {
  if (state === 'waiting' || state === 'finished') return state
  const after = attempts === 0 ? '' : ` after ${plural(attempts, 'attempt')}`
  if (state === 'parked') return `parked ${parkedAt}${after}`
  if (state === 'running') {
    const time =
      leasedAt === undefined ? '' : ` for ${durationText(Math.max(0, Date.now() - Date.parse(leasedAt)))}`
    return `running${time}${holder === undefined ? '' : ` at ${holder}`}, attempt ${attempts}`
  }
  if (nextAttemptAt === undefined) return 'waiting for an earlier record with its key'
  const inMs = Date.parse(nextAttemptAt) - Date.now()
  return `delayed, due ${inMs > 0 ? `in ${durationText(inMs)}` : 'now'}${after && `,${after}`}`
}

async function showJob(run: GroupRun, record: string): Promise<void> {
  checkRecordId(record, 'The receipt of a record has its partition and its offset.')
  const params = { path: { ...groupPath(run), record } }
  const job = await dataOf(run.cluster.api.GET(`${GROUP_ROUTE}/records/{record}`, { params }))
  const why = job.reason === undefined ? '' : ` It last failed with: ${reasonText(job.reason)}`
  print(run, job, `Record ${record}: ${progressText(job, job.state)}.${why}`)
}

function checkRecordId(record: string, hint: string): void {
  if (/^\d+@\d+$/.test(record)) return
  const message = `'${record}' does not name a record. Write PARTITION@OFFSET, such as 0@17.`
  throw new CommandError(EXIT.usage, message, { hint })
}

async function errors(run: GroupRun): Promise<void> {
  const load = (state: RecordState) =>
    dataOf(
      run.cluster.api.GET(`${GROUP_ROUTE}/errors`, { params: { path: groupPath(run), query: { state } } }),
    )
  const found = { delayed: await load('delayed'), parked: await load('parked') }
  const rows = Object.entries(found).flatMap(([state, { items, total }]) => {
    const rest = items.reduce((left, { count }) => left - count, total)
    return [
      ...items.map(({ count, error, reason = error, varies }) => [
        state,
        numberText(count),
        reasonText(varies ? error : reason),
      ]),
      ...(rest > 0 ? [[state, numberText(rest), '(rarer errors)']] : []),
    ]
  })
  const text = table(['state', 'records', 'error'], rows)
  print(run, found, rows.length === 0 ? `No record of ${title(run)} is delayed or parked.` : text)
  if (rows.length > 0 && run.json !== true)
    run.output.note(
      sh`To see the records of one error: synod group records ${run.topic} ${run.name} --error 'TEXT'`,
    )
}

async function act(run: GroupRun<Selection>, action: RecordAction, records: string[]): Promise<void> {
  const { error, all = false } = run
  const hint = sh`To see the records: synod group records ${run.topic} ${run.name}`
  for (const record of records) checkRecordId(record, hint)
  if ([records.length > 0, error !== undefined, all].filter(Boolean).length !== 1)
    throw new CommandError(
      EXIT.usage,
      `Say what to ${action}: either records such as 0@17, or --error TEXT, or --all.`,
      { hint },
    )
  if (action === 'dismiss' && records.length === 0 && run.yes !== true) await checkDismissal(run)
  const state = run.state === undefined ? RECORD_ACTIONS[action][0] : run.state
  const body = records.length > 0 ? { action, records } : given({ action, state, error })
  const header = records.length > 0 ? { 'idempotency-key': randomUUID() } : {}
  const result = await dataOf(
    run.cluster.api.POST(`${GROUP_ROUTE}/records`, { params: { path: groupPath(run), header }, body }),
  )
  const states = action === 'park' ? 'in a state to be parked' : RECORD_ACTIONS[action][0]
  if (result.changed === 0 && !all)
    throw new CommandError(EXIT.refused, `Nothing was changed: no ${state} record has this error.`, { hint })
  print(run, result, `${ACTIONS[action].done} ${plural(result.changed, 'record')}.`)
  const missed = new Set(records).size - result.changed
  if (missed > 0) run.output.note(`${plural(missed, 'record was', 'records were')} not ${states}.`)
}

/** Throws an error that asks for --yes if a record would be dismissed that the user has named neither by id nor by exact error. */
async function checkDismissal(run: GroupRun<Selection>): Promise<void> {
  const counts = new Map<string | undefined, number>()
  for await (const item of unfinished(run, 'parked')) {
    const { reason } = JSON.parse(item) as Schemas['UnfinishedRecord']
    counts.set(reason, (counts.get(reason) ?? 0) + 1)
  }
  if ([...counts.keys()].every((reason) => run.error !== undefined && reason === run.error)) return
  const total = [...counts.values()].reduce((sum, count) => sum + count)
  const lines = [...counts]
    .sort((a, b) => b[1] - a[1])
    .slice(0, REASONS_SHOWN)
    .map(([reason = '(no reason)', count]) => `${numberText(count)} with: ${reasonText(reason)}`)
  if (counts.size > REASONS_SHOWN) lines.push(`and ${plural(counts.size - REASONS_SHOWN, 'other error')}`)
  throw await confirmationNeeded(
    run.cluster,
    `dismiss ${plural(total, 'parked record')} of ${title(run)}`,
    lines,
  )
}
