export const GROUP_NAME_BYTES_MAX = 255
/**
 * Valid group names. Kafka's clients choose any text, so only this is excluded: `.` and `..`, which a URL cannot name, a leading dash,
 * which a command would take for an option, and control characters, which could fool a terminal.
 */
export const GROUP_NAME = /^(?!\.\.?$|-)[^\x00-\x1f\x7f-\u009f]{1,255}$/ // oxlint-disable-line no-control-regex
export const GROUP_NAME_HINT =
  'A group’s name has 1 to 255 bytes and no control characters, and does not begin with a dash.'

export function isGroupName(name: string): boolean {
  return (
    GROUP_NAME.test(name) &&
    !/\p{Cs}/u.test(name) &&
    new TextEncoder().encode(name).length <= GROUP_NAME_BYTES_MAX
  )
}

/** The name prefix of webhooks' groups. Grants such as `join:*` exclude it, so no worker takes a webhook's records by accident. */
const WEBHOOK_GROUP_PREFIX = '_synod.webhook.'

/** The name of the group that holds the position of this webhook. */
export function webhookGroup(webhook: string): string {
  return WEBHOOK_GROUP_PREFIX + webhook
}

/** The name of the webhook that a consumer group belongs to, or undefined for an ordinary group. */
export function webhookNameOf(group: string): string | undefined {
  return isWebhookGroup(group) ? group.slice(WEBHOOK_GROUP_PREFIX.length) : undefined
}

export function isWebhookGroup(name: string): boolean {
  return name.startsWith(WEBHOOK_GROUP_PREFIX)
}
