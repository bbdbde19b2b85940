// An oxlint rule for the tables in layers.mjs. The built-in `no-restricted-imports` matches the text of an import and not
// the file it resolves to, so it would need one copy of each rule for every folder depth.
import { dirname, join, relative } from 'node:path'
import { durableFiles } from './durable-files.mjs'
import { clusterTime } from './cluster-time.mjs'
import { BANNED_NAMES, BANNED_PACKAGES, CLIENT, ONLY, ORDER } from './layers.mjs'
import { publicInterfaces } from './public-interfaces.mjs'
import { suggestedCommands } from './suggested-commands.mjs'

const contains = (part, path) => path === part || path.startsWith(`${part}/`)
const nearest = (table, file) =>
  Object.keys(table)
    .filter((part) => contains(part, file))
    .sort((a, b) => b.length - a.length)[0]

/** The part of `folder` that holds `path`, and its row. */
function place(folder, path) {
  const part = path.slice(folder.length + 1).split('/')[0]
  const row = ORDER[folder].findIndex((parts) => [parts].flat().includes(part))
  return row < 0 ? { part: 'the top', row: Infinity } : { part, row }
}

/** Why `file` must not import the module `name`, or undefined if it may. */
function objection(file, name) {
  const isClient = contains(CLIENT, name)
  if (!name.startsWith('.') && !isClient) {
    const part = nearest(BANNED_PACKAGES, file)
    return part !== undefined && BANNED_PACKAGES[part].test(name)
      ? `${part} must not import ${name}`
      : undefined
  }
  const target = isClient ? name : join(dirname(file), name)
  for (const folder of Object.keys(ORDER).filter((each) => contains(each, file) && contains(each, target))) {
    const [from, to] = [place(folder, file), place(folder, target)]
    if (from.part !== to.part && from.row <= to.row)
      return `In ${folder}, ${to.part} is not below ${from.part}`
  }
  const part = nearest(ONLY, file)
  const base = contains('src', file) ? ['src/base'] : []
  const allowed = part === undefined ? ['src'] : [...base, part, ...ONLY[part]]
  return allowed.some((each) => contains(each, target))
    ? undefined
    : `${part ?? 'src'} may import only ${allowed.join(', ')}`
}

function create(context) {
  const file = relative('.', context.filename)
  const report = (node, reason) =>
    context.report({ node, message: `${reason} (see scripts/lint/layers.mjs).` })
  if (contains('src', file) && place('src', file).row === Infinity)
    return { Program: (node) => report(node, `This file belongs in one of ${ORDER.src.join(', ')}`) }

  const check = ({ source }) => {
    const reason = typeof source?.value === 'string' ? objection(file, source.value) : undefined
    if (reason !== undefined) report(source, reason)
  }
  const banned = BANNED_NAMES[nearest(BANNED_NAMES, file)]
  const checkName = (node) => {
    if (banned.names.includes(node.name)) report(node, banned.advice)
  }
  return {
    ...(banned && { Identifier: checkName }),
    ImportDeclaration: check,
    ImportExpression: check,
    ExportAllDeclaration: check,
    ExportNamedDeclaration: check,
  }
}

export default {
  meta: { name: 'synod' },
  rules: {
    'durable-files': durableFiles,
    'cluster-time': clusterTime,
    layers: { create },
    'public-interfaces': publicInterfaces,
    'suggested-commands': suggestedCommands,
  },
}
