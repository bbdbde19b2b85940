import type { Command } from 'commander'
import type { Schemas } from 'synod-client/api'
import { ANONYMOUS, CLUSTER_SECRET } from '../../../services/access/principal.ts'
import { dataOf } from '../../client/cluster-client.ts'
import { outColors, type Output } from '../../process/output.ts'
import { printable } from '../../process/text.ts'
import { withAdminOptions, type ClientOptions } from '../options.ts'
import { fieldsText, limitsText, rightsFields } from './shared.ts'

export function addWhoami(program: Command, output: Output): void {
  withAdminOptions(
    program
      .command('whoami')
      .description('show your credentials, their grants, and what each rule of an issuer gives'),
  ).action(async ({ cluster, json }: ClientOptions) => {
    const caller = await dataOf(cluster.api.GET('/v1/whoami'))
    output.line(json === true ? JSON.stringify(caller) : callerText(caller, cluster.url))
  })
}

function callerText(caller: Schemas['Caller'], url: string): string {
  const { principal, name, grants, isOpen } = caller
  if (isOpen) return `The cluster at ${url} is open: it has no API keys, and every caller may do everything.`
  if (principal === CLUSTER_SECRET) return `You are an administrator at ${url}, by the cluster secret.`
  if (principal === ANONYMOUS)
    return `You are anonymous at ${url}, with ${grants.length === 0 ? 'no grants' : grants.join(' ')}. To use an API key, set SYNOD_API_KEY or SYNOD_API_KEY_FILE.`
  return `You are ${outColors.bold(name)} at ${url}.\n${fieldsText([['principal', principal], ...rightsFields(caller), ['left now', limitsText(caller.remaining) || undefined]])}${rulesText(caller)}`
}

function rulesText({ rules }: Schemas['Caller']): string {
  if (rules === undefined) return ''
  if (rules.length === 0) return '\nYour issuer has no rules.'
  const lines = rules.map(({ claim, outcome, detail }, index) => {
    const head = `${String(index + 1).padStart(3)}. ${printable(claim)}:`
    return `${outcome === 'matched' ? outColors.bold(head) : head} ${printable(detail)}`
  })
  return `\nThe rules of your issuer:\n${lines.join('\n')}`
}
