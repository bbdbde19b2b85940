// An oxlint rule: only one file may use undocumented parts of Node, or patch Node's objects.

const ADVICE = 'Use a public interface, or add a guarded function to src/base/listener/node-internals.ts.'
const V8_FLAGS = 'Changing a V8 flag at run time can crash Node. Add it to src/cli/process/broker-process.ts.'

/** Names with an underscore are private, except for the one that zod documents for libraries. */
const PRIVATE = /^_(?!zod$)[a-z]/
const UNDOCUMENTED = /^(parser|httpAllowHalfOpen|resetAndClosing|shouldKeepAlive|chunkedEncoding)$/
/** The methods that a subclass of a stream is meant to define. */
const STREAM_HOOKS = /^_(construct|read|write|writev|final|destroy|transform|flush)$/
const SOCKET_METHODS = /^(push|unshift|read|write|destroy|pause|resume|cork|uncork|emit|on|once|setTimeout)$/
/** Node documents that a program may emit `connection`, but not these. */
const NODE_EVENTS = /^(data|end|close|drain|pause|resume|listening)$/

const nameOf = (key, isComputed) =>
  String((!isComputed && key?.type === 'Identifier' ? key.name : key?.value) ?? '')
const memberOf = (node) => (node.type === 'MemberExpression' ? nameOf(node.property, node.computed) : '')

function create(context) {
  const report = (node, problem) => context.report({ node, message: `${problem}. ${ADVICE}` })
  const checkUse = (node, name) => {
    if (name === 'setFlagsFromString') context.report({ node, message: V8_FLAGS })
    if (PRIVATE.test(name) || UNDOCUMENTED.test(name)) report(node, `${name} is not public`)
  }
  const checkPatch = (node, name) => {
    if (SOCKET_METHODS.test(name)) report(node, `This replaces the method ${name}`)
  }
  const checkKeys = (object, check) => {
    for (const each of object?.properties ?? []) check(each, nameOf(each.key, each.computed))
  }
  return {
    MemberExpression: (node) => checkUse(node, memberOf(node)),
    ImportSpecifier: (node) => checkUse(node, nameOf(node.imported)),
    ObjectPattern: (node) => checkKeys(node, checkUse),
    MethodDefinition(node) {
      const name = nameOf(node.key, node.computed)
      if (!STREAM_HOOKS.test(name)) checkUse(node, name)
    },
    AssignmentExpression({ left, operator }) {
      if (operator === '=' && left.object?.type !== 'ThisExpression') checkPatch(left, memberOf(left))
    },
    CallExpression(node) {
      const [method, [first, second]] = [memberOf(node.callee), node.arguments]
      if (method === 'emit' && NODE_EVENTS.test(nameOf(first, true)))
        report(node, "This emits an event in Node's place")
      if (/^(listeners|rawListeners)$/.test(method)) report(node, 'This takes the listeners of other code')
      if (!/^(Object|Reflect)$/.test(node.callee.object?.name)) return
      for (const check of [checkUse, checkPatch]) {
        check(node, nameOf(second, true))
        checkKeys(second, check)
      }
    },
  }
}

export const publicInterfaces = { create }
