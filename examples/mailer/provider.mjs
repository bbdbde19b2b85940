// This takes the place of someone else's API. It is slow, it rejects some addresses, and it pauses a caller after 15 mails.
import { setTimeout as sleep } from 'node:timers/promises'

let calls = 0
let pausedUntil = 0

export async function sendMail({ to }, { signal }) {
  if (++calls % 16 === 0) pausedUntil = Date.now() + 5000
  const seconds = Math.ceil((pausedUntil - Date.now()) / 1000)
  if (seconds > 0) return new Response('Too many requests', { status: 429, headers: { 'Retry-After': seconds } })
  await sleep(1500, undefined, { signal })
  return to.endsWith('.invalid') ? new Response('No such address', { status: 422 }) : new Response('Sent')
}
