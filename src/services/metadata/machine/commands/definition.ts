import { z } from 'zod'
import { ISSUER_NAME } from '../../../access/issuers.ts'
import type { Author } from '../../../access/principal.ts'
import type { Requirement } from '../../../access/requirements.ts'
import type { FeatureLevel } from '../../../../base/feature-level.ts'
import { brokerId, GROUP_ID_MAX, groupId, storeId, type BrokerId } from '../../../../base/ids.ts'
import { REPLICATION_FACTOR_MAX, type Member, type Topic } from '../../../../base/topic.ts'
import type { CallEffect } from '../../../../replication/routing/call.ts'
import type { CommandProblem, MetadataApplied } from '../outcomes.ts'
import type { Tables } from '../tables/tables.ts'

const whole = z.int().min(0)
const broker = z.int().min(1).max(0xffff).transform(brokerId)

/** The fields that several commands have. */
export const FIELD = {
  whole,
  broker,
  group: z.int().min(1).max(GROUP_ID_MAX).transform(groupId),
  store: z
    .string()
    .regex(/^[0-9a-f]{32}$/)
    .transform(storeId),
  operation: z.string().regex(/^op\d{1,10}$/),
  /** Keeps a late command from affecting a newer topic of the same name. */
  topicId: z.string().min(1).max(32),
  /** Chosen by the sender. It makes a command idempotent: a second copy returns the result of the first. */
  requestId: z.string().min(1).max(64),
  /** The first replica is the preferred leader. */
  replicas: z.array(broker).min(1).max(REPLICATION_FACTOR_MAX).readonly(),
  issuerName: z.string().regex(ISSUER_NAME),
  issuerVersion: z.string().max(64),
}

const author = z.strictObject({
  principal: z.string().max(512),
  keyId: z.string().max(64).optional(),
  issuer: z.strictObject({ name: FIELD.issuerName, version: FIELD.issuerVersion }).optional(),
  partitionsMax: whole.optional(),
})

export const OPERATION_SPEC = z.discriminatedUnion('kind', [
  z.strictObject({
    kind: z.literal('move-replicas'),
    topic: z.string().max(249),
    topicId: FIELD.topicId,
    partition: whole,
    target: FIELD.replicas,
  }),
  z.strictObject({ kind: z.literal('drain-broker'), broker }),
  z.strictObject({ kind: z.literal('remove-broker'), broker, isForced: z.boolean() }),
  z.strictObject({ kind: z.literal('repair-broker'), broker }),
  z.strictObject({ kind: z.literal('replace-store'), broker, store: FIELD.store }),
  // `steps` is the number of partitions in the controller's plan.
  z.strictObject({ kind: z.literal('restore-replicas'), steps: whole }),
  z.strictObject({ kind: z.literal('rebalance'), steps: whole }),
])
export type OperationSpec = Readonly<z.output<typeof OPERATION_SPEC>>

/** The state and decisions that the controller uses to prepare a command. None of it is available on apply. */
export interface ControllerView {
  readonly metadata: {
    readonly level: number
    topic(name: string): Topic | undefined
    broker(id: BrokerId): Member | undefined
    brokers(): readonly Member[]
  }
  /** The voters of the metadata group. */
  readonly voters: readonly BrokerId[]
  wallMs(): number
  /** Chooses brokers for `count` partitions of a topic that has `already` partitions. A factor of null means the default. */
  place(
    count: number,
    replicationFactor: number | null,
    leaderDomains: string | null,
    already?: number,
  ): readonly (readonly BrokerId[])[]
  /** Throws if the operation could not finish with the brokers that are alive. */
  admit(spec: OperationSpec): void
}

/** `by` is set if a client requested the command. */
type Authored<Fields> = Fields & { readonly by?: Author | undefined }
type Body<Shape extends z.ZodRawShape> = Readonly<z.output<z.ZodObject<Shape>>>
type Tagged<Kind, Fields> = Authored<Fields> & { readonly kind: Kind }

/** What `defineCommand` returns. `Request` is `never` if only the controller itself proposes the command. */
export interface CommandDefinition<Command, Request> {
  readonly kind: string
  readonly requestKind: string | undefined
  readonly level: FeatureLevel
  readonly needs: Requirement | undefined
  readonly effect: CallEffect | undefined
  readonly schema: z.ZodType<Command>
  prepare(request: Request, controller: ControllerView): Command
  atLevel(command: Command, level: number): Command
  problem?(command: Command, tables: Tables): CommandProblem | undefined
  apply(command: Command, tables: Tables): MetadataApplied
}

/**
 * Defines a command of the metadata. Commands are stored, and requests travel between brokers of different versions:
 * never rename a field of either, and make new fields optional.
 */
export function defineCommand<
  Kind extends string,
  Shape extends z.ZodRawShape,
  Request = Body<Shape>,
  Effect extends CallEffect = never,
  RequestKind extends string = Kind,
>(definition: {
  readonly kind: Kind
  /** The feature level that introduced the command, if it is not the first. */
  readonly level?: FeatureLevel
  /** Lets brokers request the command, and says whether they may repeat a request whose response was lost. */
  readonly effect?: Effect
  /** Lets brokers request the command for a client, who must have this right when the command is applied. */
  readonly needs?: Requirement
  /** The `kind` of the request. Defaults to that of the command. */
  readonly requestKind?: RequestKind
  readonly fields: Shape
  /**
   * On the controller: turns a request into the command, and adds whatever is not deterministic. It may throw a
   * `SynodError`. The default proposes the request unchanged.
   */
  readonly prepare?: (request: Request, controller: ControllerView) => NoInfer<Body<Shape>>
  /** Returns the fields that must change, or throws, if the command has parts that are newer than the cluster's level. */
  readonly atLevel?: (command: Body<Shape>, level: number) => NoInfer<Partial<Body<Shape>>>
  /** For a dry run: why `apply` would reject the command. */
  readonly problem?: (command: Authored<Body<Shape>>, tables: Tables) => CommandProblem | undefined
  /** Runs on every broker. It must be deterministic, and must change nothing if it rejects the command. */
  readonly apply: (command: Authored<Body<Shape>>, tables: Tables) => MetadataApplied
}): NoInfer<
  CommandDefinition<
    Tagged<Kind, Body<Shape>>,
    [Effect] extends [never] ? never : Tagged<RequestKind, Request>
  >
> {
  type Command = Tagged<Kind, Body<Shape>>
  const {
    kind,
    level = 1,
    effect,
    needs,
    requestKind = kind,
    fields,
    prepare,
    atLevel,
    problem,
    apply,
  } = definition
  const schema = z.strictObject({ kind: z.literal(kind), ...fields, ...(needs && { by: author.optional() }) })
  return {
    kind,
    requestKind: effect && requestKind,
    level,
    needs,
    effect,
    schema: schema as unknown as z.ZodType<Command>,
    prepare: (request: Authored<Request>, controller) =>
      ({ kind, ...(prepare?.(request, controller) ?? request), by: request.by }) as Command,
    atLevel: (command, active) => ({ ...command, ...atLevel?.(command, active) }),
    ...(problem && { problem }),
    apply,
  }
}
