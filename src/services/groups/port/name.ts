export const GROUP_NAME_BYTES_MAX = 255
/**
 * Kafka's clients choose any text. But a URL cannot name `.` and `..`, a command would take a leading dash for an option, and control
 * characters could fool a terminal.
 */
export const GROUP_NAME = /^(?!\.\.?$|-)[^\x00-\x1f\x7f-\x9f]{1,255}$/ // oxlint-disable-line no-control-regex
export const GROUP_NAME_HINT =
  'A group’s name has 1 to 255 bytes and no control characters, and does not begin with a dash.'

export function isGroupName(name: string): boolean {
  return (
    GROUP_NAME.test(name) &&
    !/\p{Cs}/u.test(name) &&
    new TextEncoder().encode(name).length <= GROUP_NAME_BYTES_MAX
  )
}

/** A grant such as `join:*` does not cover names with the reserved prefix, so no worker takes a webhook's records by accident. */
const WEBHOOK_GROUP_PREFIX = '_synod.webhook.'

/** The name of the group that holds the position of this webhook. */
export function webhookGroup(webhook: string): string {
  return WEBHOOK_GROUP_PREFIX + webhook
}

export function isWebhookGroup(name: string): boolean {
  return name.startsWith(WEBHOOK_GROUP_PREFIX)
}
