import { may } from '../../services/access/grants.ts'
import { KEY_PREFIX, KEY_TEXT } from '../../services/access/keys.ts'
import { ANONYMOUS, CLUSTER_SECRET } from '../../services/access/principal.ts'
import type { CallerJson } from '../access/key-api.ts'
import { ok, problem, warning, type Finding } from './finding.ts'

const WITH_SECRET = 'or run the command with --config on a broker’s machine.'

/** The checks of the cluster need the grant `observe`. */
export function checkCaller({ principal, name, grants, isOpen }: CallerJson): Finding {
  if (isOpen) return ok('access', 'The cluster is open: it has no keys and asks for none.')
  if (principal === ANONYMOUS)
    return problem(
      'access',
      'The cluster asks for a key, so it cannot be checked.',
      `Set SYNOD_KEY to a key with the grant observe, ${WITH_SECRET}`,
    )
  const who = principal === CLUSTER_SECRET ? 'the cluster secret' : `'${name}'`
  if (may(grants, 'observe')) return ok('access', `The cluster asks for credentials, and accepts ${who}.`)
  return problem(
    'access',
    `The cluster cannot be checked, because ${who} lacks the grant observe.`,
    `Use a key with that grant, ${WITH_SECRET}`,
  )
}

/** No setting takes a key, so one that appears there was pasted by mistake. `sources` are texts by their origin. */
export function checkStrayKeys(sources: Readonly<Record<string, string | undefined>>): Finding[] {
  return Object.entries(sources).flatMap(([origin, text = '']) => {
    const id = KEY_TEXT.exec(text)?.[0].slice(KEY_PREFIX.length).split('_')[0]
    if (id === undefined) return []
    return warning(
      'settings',
      `${origin} contains the secret of the key ${id}, although a broker needs no key.`,
      `Remove it. If others could read it, run: synod key revoke ${id}`,
    )
  })
}
