// An oxlint rule for the table in layers.mjs. The built-in `no-restricted-imports` matches the text of an import and not
// the file it resolves to, so it would need one copy of each rule for every folder depth.
import { dirname, relative, resolve } from 'node:path'
import { LAYERS, WITHOUT_PACKAGES } from './layers.mjs'

const contains = (part, path) => path === part || path.startsWith(`${part}/`)
const longestFirst = Object.keys(LAYERS).sort((a, b) => b.length - a.length)

function create(context) {
  const file = relative('src', context.filename)
  const layer = longestFirst.find((part) => contains(part, file))
  if (layer === undefined)
    return { Program: (node) => context.report({ node, message: `Add src/${file} to lint/layers.mjs.` }) }

  const allowed = [layer, ...LAYERS[layer]]
  const mayImport = (name) => {
    if (!name.startsWith('.')) return !WITHOUT_PACKAGES.includes(layer)
    const target = relative('src', resolve(dirname(context.filename), name))
    return allowed.some((part) => contains(part, target))
  }
  const check = ({ source }) => {
    if (typeof source?.value !== 'string' || mayImport(source.value)) return
    const message = `src/${layer} may import only ${allowed.join(', ')} (see lint/layers.mjs).`
    context.report({ node: source, message })
  }
  return {
    ImportDeclaration: check,
    ImportExpression: check,
    ExportAllDeclaration: check,
    ExportNamedDeclaration: check,
  }
}

export default { meta: { name: 'synod' }, rules: { layers: { create } } }
