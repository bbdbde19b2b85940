import type { Owner } from '../../access/owner.ts'

export const WEBHOOK_NAME = /^\w[\w.-]{0,127}$/
export const WEBHOOK_NAME_HINT =
  'Use 1 to 128 letters, digits, dots, underscores and dashes. Do not begin with a dot or a dash.'
/** Standard Webhooks: 24 to 64 bytes in base64. */
export const WEBHOOK_SECRET = /^whsec_(?:[A-Za-z0-9+/]{4}){8,21}(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/

/** Replicas enforce these bounds while they apply commands, so changing one needs a new feature level. */
export const WEBHOOK_LIMITS = { perOwner: 1_000, perCluster: 5_000, formerSecrets: 4 } as const

/** A webhook as the metadata stores it. Its consumer group has its position, and all settings of the delivery. */
export interface Webhook {
  readonly topic: string
  readonly name: string
  readonly url: string
  /** Extra HTTP headers for each delivery. Their values may be credentials, so they never leave the cluster except towards `url`. */
  readonly headers: Readonly<Record<string, string>>
  readonly secret: string
  /** Earlier secrets, newest first. Requests are also signed with each until its `untilMs`, in epoch milliseconds. */
  readonly formerSecrets: readonly { readonly secret: string; readonly untilMs: number }[]
  /** The caller that last created or replaced the webhook, or the key that has taken it over. */
  readonly owner: Owner
  readonly createdAtMs: number
}

/** A key that identifies a webhook in the cluster. Lists are sorted by it. */
export function webhookKey({ topic, name }: Pick<Webhook, 'topic' | 'name'>): string {
  return `${topic}/${name}`
}

export function isReceiverUrl(text: string): boolean {
  // Reject whitespace, control and invisible characters first, because the URL parser would silently drop some of them.
  if (!/^https?:\/\/[^\s\p{Cc}\p{Cf}]+$/iu.test(text) || !URL.canParse(text)) return false
  const { username, password, port } = new URL(text)
  return username === '' && password === '' && port !== '0'
}
