/** Guarantees that a client can observe. */
type ClientRule =
  | 'agreement'
  | 'acknowledged'
  | 'refused'
  | 'exactly-once'
  | 'order'
  | 'offsets'
  | 'read'
  | 'progress'
  | 'idle'
  | 'repair'

/** Protocol invariants (docs/explanation/protocol.md#invariants). They break before any client is affected. */
type ProtocolRule =
  | 'fenced'
  | 'ballot-order'
  | 'one-value-per-ballot'
  | 'accepted-prefix'
  | 'leader-completeness'
  | 'deterministic-apply'
  | 'proposal-order'
  | 'chosen'
  | 'commit'
  | 'holes'
  | 'configuration'

/** Obligations of the host and its store, and general program health. */
type HostRule = 'durable' | 'recovery' | 'spin' | 'exception'

/** Rules that only the simulator of whole brokers checks. */
type BrokerRule =
  | 'history'
  | 'operation'
  | 'rejection'
  | 'cancellation'
  | 'metadata'
  | 'watermark'
  | 'retention'
  | 'replicas'
  | 'bounds'
  | 'answer'
  | 'revocation'
  | 'copy'
  | 'transaction'
  | 'schedule'
  | 'record'
  | 'gap'
  | 'erasure'
  | 'condition'
  | 'cursor'
  | 'end'
  | 'backup'
  | 'standby'
  | 'archive'

/** The guarantees of consumer groups (test/sim/brokers/README.md). */
export const GROUP_RULES = [
  'G1',
  'G2',
  'G3',
  'G4',
  'G5',
  'G6',
  'G7',
  'G8',
  'G9',
  'G10',
  'G11',
  'G12',
  'G13',
] as const

export type Rule = ClientRule | ProtocolRule | HostRule | BrokerRule | (typeof GROUP_RULES)[number]

/** A broken rule. */
export class Violation extends Error {
  override readonly name = 'Violation'
  readonly rule: Rule

  constructor(rule: Rule, detail: string) {
    super(`${rule}: ${detail}`)
    this.rule = rule
  }
}

export type IgnoredRules = Pick<ReadonlySet<Rule>, 'has'>

/** Throws at the first broken rule. A mutant can disable rules to test the detection of later consequences. */
export class Judge {
  private readonly ignored: IgnoredRules

  constructor(ignored: IgnoredRules = new Set()) {
    this.ignored = ignored
  }

  /** Calls `detail` only if the rule is broken. */
  demand(isKept: boolean, rule: Rule, detail: () => string): void {
    if (!isKept && !this.ignored.has(rule)) throw new Violation(rule, detail())
  }
}
