// An oxlint rule that keeps a broker from reading its machine's clock, which may be wrong while the cluster's time is right.
import { relative } from 'node:path'

/** The folders and files that need the machine's clock. */
const EXEMPT = [
  // The command is a client, and knows no other time. It also signs the tokens of the cluster secret.
  'src/cli/',
  'src/services/access/tokens.ts',
  // The cluster's time is made from the clocks that the brokers read here.
  'src/broker/broker.ts',
  // OpenSSL judges certificates by the machine's clock.
  'src/base/listener/trust-anchors.ts',
  'src/broker/secrets.ts',
  // The Date header must match that of Node's server.
  'src/api/http/fast-path/fast-path.ts',
]

const message =
  "This machine's clock may be wrong. Use the cluster's time: `node.wallMs()` or `caller.wallMs()`."

export const clusterTime = {
  create(context) {
    const file = relative('.', context.filename)
    if (EXEMPT.some((start) => file.startsWith(start))) return {}
    return {
      MemberExpression(node) {
        if (node.object.name === 'Date' && node.property.name === 'now') context.report({ node, message })
      },
      NewExpression(node) {
        if (node.callee.name === 'Date' && node.arguments.length === 0) context.report({ node, message })
      },
    }
  },
}
