// An oxlint rule: only src/base/files.ts creates, writes or renames files, because it syncs them and their folders.
import { relative } from 'node:path'

const ADVICE = 'A power cut can undo this change of a file. Use a function of src/base/files.ts.'
const FS = /^node:fs(\/promises)?$/
const WRITERS = /^(promises|createWriteStream|(writeFile|appendFile|copyFile|cp|rename|mkdir)(Sync)?)$/
const CREATING_FLAGS = /^[wa]/

const EXEMPT = [
  'src/base/files.ts',
  // These write nothing that must survive: build output, a probe, logs, and standard output.
  'src/api/http/emit-documents.ts',
  'src/cli/doctor/machine.ts',
  'src/cli/supervisor/supervisor.ts',
  'src/cli/worker/worker-output.ts',
]

function create(context) {
  if (EXEMPT.includes(relative('.', context.filename))) return {}
  const report = (node) => context.report({ node, message: ADVICE })
  return {
    ImportDeclaration({ source, specifiers }) {
      if (!FS.test(source.value)) return
      for (const each of specifiers)
        if (each.type !== 'ImportSpecifier' || WRITERS.test(each.imported.name)) report(each)
    },
    CallExpression(node) {
      if (/^open(Sync)?$/.test(node.callee.name) && CREATING_FLAGS.test(node.arguments[1]?.value ?? ''))
        report(node)
    },
  }
}

export const durableFiles = { create }
