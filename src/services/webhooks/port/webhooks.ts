import type { Topic } from '../../../base/topic.ts'
import type { Owner } from '../../access/owner.ts'
import type { Author } from '../../access/principal.ts'
import type { Webhook } from '../../metadata/port/webhook.ts'

/** The defaults of a webhook's consumer group that differ from a queue's. `leaseMs` bounds the redelivery delay after a broker crash. */
export const WEBHOOK_GROUP_CONFIG = {
  order: 'key',
  timeoutMs: 15_000,
  maxConcurrency: 8,
  maxAttempts: 15,
  leaseMs: 10_000,
} as const

/** How long requests are still signed with a replaced secret, unless the caller chooses another time. */
export const SECRET_GRACE_MS = 86_400_000

/** A webhook that may not exist. */
export interface WebhookRef {
  readonly topic: Topic
  readonly name: string
}

/** Without `secret`, a new webhook gets a random one, and an existing one keeps its own. */
export type WebhookSpec = Pick<Webhook, 'url' | 'headers' | 'owner'> & {
  readonly secret?: string | undefined
  /** If true, an existing webhook gets 'already-exists'. */
  readonly onlyCreates?: boolean | undefined
}

/** A webhook without its secrets. */
export interface WebhookInfo extends Pick<Webhook, 'topic' | 'name' | 'url' | 'owner' | 'createdAtMs'> {
  readonly headerNames: readonly string[]
  /** Set while the webhook sends nothing, because its owner has lost a right. */
  readonly whyStopped: string | undefined
  /** Until when requests are also signed with former secrets, in epoch milliseconds. Undefined if there are none. */
  readonly formerSecretsUntilMs: number | undefined
}

/** How a request to a receiver has ended. */
export interface WebhookOutcome {
  /** Undefined if no response arrived. */
  readonly status?: number | undefined
  /** Undefined if the receiver has accepted the request. It contains no control characters. */
  readonly failure?: string | undefined
  /** The `Retry-After` of a 429 or 503. */
  readonly retryAfterMs?: number | undefined
}

/**
 * The definitions of webhooks. The caller looks after their consumer groups. Besides the listed errors, each change can fail with
 * 'forbidden', 'unauthenticated', 'upgrade-unfinished', 'no-leader', 'no-quorum' or 'outcome-unknown'.
 */
export interface Webhooks {
  /** The webhooks that this broker knows, sorted by `webhookKey`. */
  list(): readonly WebhookInfo[]
  /** Error: 'not-found'. */
  get(ref: WebhookRef): WebhookInfo
  /** Error: 'invalid-field' if the URL leads to an address that webhooks may not call. */
  checkUrl(url: string, owner: Owner): Promise<void>
  /** A dry run of `put`, which also checks where the URL leads. It can also fail with 'invalid-field'. */
  check(ref: WebhookRef, spec: WebhookSpec, by: Author): Promise<void>
  /** Resolves with the secret if the webhook is new. Errors: 'invalid-config' at a limit, 'topic-not-found'. */
  put(ref: WebhookRef, spec: WebhookSpec, by: Author): Promise<string | undefined>
  /** Resolves with the new secret. Errors: 'not-found', 'invalid-field' if the new secret equals the current one. */
  rotate(
    ref: WebhookRef,
    rotation: { readonly secret?: string | undefined; readonly graceMs?: number | undefined },
    by: Author,
  ): Promise<string>
  /** Error: 'not-found'. */
  delete(ref: WebhookRef, by: Author): Promise<void>
  /** Gives all webhooks whose `Owner.group` is `group` to another owner. Error: 'invalid-config' if that exceeds a limit on webhooks. */
  transfer(group: string, to: Owner, by: Author): Promise<void>
  /** Sends one request without a record, from this broker. Errors: 'not-found', 'overloaded'. */
  test(ref: WebhookRef): Promise<WebhookOutcome & { readonly durationMs: number }>
}
