import { isUtf8 } from 'node:buffer'

import { invalidParameter } from '../../../base/errors.ts'
import { grantedKeys, may } from '../../../services/access/grants.ts'
import { bytesOfPattern, patternOfKey, type KeyPattern } from '../../../services/access/key-patterns.ts'
import {
  parseSelection,
  selectedKeys,
  selectionOfKeys,
  type Selection,
} from '../../../services/log/port/selection.ts'
import type { Caller, Need } from '../caller.ts'

// The rules for a caller that may read only some keys of a topic. Its grants become the read's selection, and later checks derive the
// required right from that selection. If a bug dropped the selection, the read would be denied, and leak nothing.

/** The preliminary check of a read, before its selection is known: the caller must be allowed to read at least some keys. */
export function someKeysNeed(topicName: string): Need {
  return { rule: 'read-keys', topic: topicName }
}

/** The right that a caller needs to get all records of this selection. */
export function readNeed(topicName: string, selection?: Selection): Need {
  const keys = selection === undefined ? [] : patternsOfSelection(selection)
  return keys.length === 0
    ? { rule: 'read', topic: topicName }
    : { rule: 'read-keys', topic: topicName, keys }
}

/** Whether the caller may read only some keys. It must already have passed `someKeysNeed`. */
export function isKeyReader({ principal }: Caller, topicName: string): boolean {
  return !may(principal.grants, 'read', topicName)
}

/** Validates and authorizes a selection. If a caller that may read only some keys names none, it selects all those keys. */
export function allowedSelection(
  caller: Caller,
  topicName: string,
  given: Selection | undefined,
): Selection | undefined {
  caller.authorize(someKeysNeed(topicName))
  const asked = given && parseSelection(given)
  if (!isKeyReader(caller, topicName)) return asked
  const namesKeys = asked !== undefined && patternsOfSelection(asked).length > 0
  const selection = namesKeys
    ? asked
    : parseSelection({
        ...asked,
        ...selectionOfPatterns(grantedKeys(caller.principal.grants, 'read', topicName)),
      })
  caller.authorize(readNeed(topicName, selection))
  return selection
}

function patternsOfSelection(selection: Selection): KeyPattern[] {
  const { keyPrefixes = [] } = selection
  return [
    ...selectedKeys(selection).map(patternOfKey),
    ...keyPrefixes.map((prefix) => `${patternOfKey(prefix)}*`),
  ]
}

function selectionOfPatterns(patterns: readonly KeyPattern[]): Selection {
  const isPrefix = (pattern: KeyPattern) => pattern.endsWith('*')
  const binary = patterns.find((pattern) => isPrefix(pattern) && !isUtf8(bytesOfPattern(pattern)))
  if (binary !== undefined)
    throw invalidParameter(
      `Your grant for the keys ${binary} has a prefix that is not UTF-8, which no read can select.`,
      'Name the keys that you want, with `key` or `keyBase64`.',
    )
  return {
    ...selectionOfKeys(patterns.filter((pattern) => !isPrefix(pattern)).map(bytesOfPattern)),
    keyPrefixes: patterns.filter(isPrefix).map((pattern) => Buffer.from(bytesOfPattern(pattern)).toString()),
  }
}
