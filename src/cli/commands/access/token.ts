import type { Command } from 'commander'
import { durationMs, grantOption } from '../../access/key-options.ts'
import { timeText } from './text.ts'
import { callJson } from '../../client/errors.ts'
import { outColors, type Output } from '../../process/output.ts'
import { withClientOptions, type ClientOptions } from '../../process/arguments.ts'

interface TokenOptions extends ClientOptions {
  readonly grant?: readonly string[]
  readonly subject?: string
  readonly expires?: number
}

const HELP = `
A token never allows more than its key, and stops working when the key is revoked.
Only the token goes to standard output. Example:
  synod token create --grant 'read:news.*' --subject ada --expires 15m`

export function addCommand(program: Command, output: Output): void {
  const token = program.command('token').description('create short-lived tokens')
  withClientOptions(token.command('create').description('create a token from the key in SYNOD_KEY'))
    .addOption(grantOption('--grant', 'allow only this, instead of all that the key allows'))
    .option('--subject <name>', 'the user of the token, for the audit log')
    .option('--expires <duration>', 'the lifetime, at most 24h (default: 1h)', durationMs)
    .addHelpText('after', HELP)
    .action(async ({ url, json, grant: grants, subject, expires: expiresInMs }: TokenOptions) => {
      const created = await callJson<{ token: string; expiresAt: string }>(url, 'v1/tokens', {
        method: 'POST',
        json: { grants, subject, expiresInMs },
      })
      if (json === true) return output.line(JSON.stringify(created))
      output.note(`Created a token that expires at ${timeText(created.expiresAt)}.`)
      output.line(outColors.cyan(created.token))
    })
}
