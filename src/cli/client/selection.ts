import type { Command } from 'commander'
import { parseFilter } from '../../base/filter/parse.ts'
import { collectValues } from '../process/arguments.ts'
import { CommandError, EXIT } from '../process/errors.ts'
import { printable } from '../process/text.ts'
import { given } from './cluster-client.ts'

/** The options that select records. They have the same names in the client library and the API. */
export interface SelectionOptions {
  readonly key?: string[]
  readonly keyPrefix?: string[]
  readonly filter?: string
}

export function withSelectionOptions(command: Command): Command {
  return command
    .option('--key <key>', 'only records with this key; can be repeated', collectValues)
    .option(
      '--key-prefix <prefix>',
      'only records whose key begins with this; can be repeated',
      collectValues,
    )
    .option(
      '--filter <terms>',
      "only records that meet all terms, such as 'total>100 -status:paid'; can be repeated",
      (terms, before?: string) => (before === undefined ? terms : `${before} ${terms}`),
    )
}

/** Undefined if the options select every record. Errors: `usage`. */
export function chosenSelection({ key, keyPrefix, filter }: SelectionOptions): SelectionOptions | undefined {
  const parsed = parseFilter(filter ?? '')
  if ('mistake' in parsed)
    throw new CommandError(EXIT.usage, `The filter has a mistake at character ${parsed.position}.`, {
      hint: printable(parsed.mistake),
    })
  if ((key ?? keyPrefix ?? filter) === undefined) return undefined
  return given({ key, keyPrefix, filter }) as SelectionOptions
}

/** The chosen selection as the body of a group or a webhook names it. */
export function selectionBody(options: SelectionOptions) {
  const chosen = chosenSelection(options)
  return chosen && given({ keys: chosen.key, keyPrefixes: chosen.keyPrefix, filter: chosen.filter })
}
