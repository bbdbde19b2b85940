import { invalidField, overloaded, SynodError } from '../../base/errors.ts'
import type { Node } from '../../replication/node.ts'
import type { Owner } from '../access/owner.ts'
import type { Author } from '../access/principal.ts'
import type { ControllerCalls } from '../metadata/controller-calls.ts'
import { webhookMissing } from '../metadata/machine/commands/webhook-commands.ts'
import type { Metadata } from '../metadata/machine/metadata.ts'
import { webhookKey, type Webhook } from '../metadata/port/webhook.ts'
import { ForbiddenDestination, type Destinations } from './destinations.ts'
import { newWebhookSecret } from './message.ts'
import {
  SECRET_GRACE_MS,
  WEBHOOK_GROUP_CONFIG,
  type WebhookInfo,
  type WebhookRef,
  type Webhooks,
  type WebhookSpec,
} from './port/webhooks.ts'
import { REQUEST_BYTES } from './quota.ts'
import { whyWebhookStopped, type WebhookHost } from './worker.ts'

interface Parts
  extends
    Pick<Node<Metadata>, 'metadata' | 'wallMs' | 'newId'>,
    Pick<WebhookHost, 'clock' | 'owners' | 'quota' | 'send'> {
  readonly controller: ControllerCalls
  readonly destinations: Destinations
  readonly requireWritable: () => void
}

/** Reads webhooks from this broker's metadata, and changes them through the controller. */
export class WebhookDirectory implements Webhooks {
  readonly #parts: Parts

  constructor(parts: Parts) {
    this.#parts = parts
  }

  list(): readonly WebhookInfo[] {
    const all = Array.from(this.#parts.metadata.webhooks.values(), (webhook) => this.#infoOf(webhook))
    return all.sort((a, b) => (webhookKey(a) < webhookKey(b) ? -1 : 1))
  }

  get(ref: WebhookRef): WebhookInfo {
    return this.#infoOf(this.#find(ref))
  }

  async checkUrl(url: string, owner: Owner): Promise<void> {
    await this.#parts.destinations.addressesOf(new URL(url), owner.group).catch((error: unknown) => {
      // A name that does not resolve yet is no error, because each connection is checked again.
      if (!(error instanceof ForbiddenDestination)) return
      throw invalidField(
        `The webhook cannot use this URL: ${error.message}`,
        'Use a public HTTPS URL. A receiver in your own network needs its address in webhooks.allow at every broker, and a port that no broker uses there.',
      )
    })
  }

  async check(ref: WebhookRef, spec: WebhookSpec, by: Author): Promise<void> {
    await this.checkUrl(spec.url, spec.owner)
    await this.#parts.controller.commit({ kind: 'dryRun', request: this.#putRequest(ref, spec, by) })
  }

  async put(ref: WebhookRef, spec: WebhookSpec, by: Author): Promise<string | undefined> {
    const request = this.#putRequest(ref, spec, by)
    return (await this.#change(request)).created === true ? request.secret : undefined
  }

  async rotate(ref: WebhookRef, asked: Parameters<Webhooks['rotate']>[1], by: Author): Promise<string> {
    const rotation = this.#rotation(asked)
    await this.#change({ kind: 'rotateWebhookSecret', ...targetOf(ref), ...rotation, by })
    return rotation.secret
  }

  async delete(ref: WebhookRef, by: Author): Promise<void> {
    await this.#change({ kind: 'deleteWebhook', ...targetOf(ref), by })
  }

  async transfer(from: string, owner: Owner, by: Author): Promise<void> {
    await this.#change({ kind: 'transferWebhooks', from, owner, by })
  }

  async test(ref: WebhookRef): ReturnType<Webhooks['test']> {
    const { quota, send, clock, newId } = this.#parts
    const webhook = this.#find(ref)
    // Test requests have their own share of the capacity, so that a caller cannot use them to block another's deliveries.
    const giveBack = quota.take({ owner: 'tests', webhook: `test ${webhookKey(webhook)}` }, REQUEST_BYTES)
    if (giveBack === undefined) throw overloaded('Too many tests are waiting for their receivers.')
    const type = 'synod.test'
    const body = Buffer.from(JSON.stringify({ type, topic: webhook.topic, webhook: webhook.name }))
    const event = {
      id: `test_${newId()}`,
      type,
      headers: { 'Content-Type': 'application/json' },
      body,
    } as const
    const startMs = clock.nowMs()
    const outcome = await send(webhook, event, WEBHOOK_GROUP_CONFIG.timeoutMs).finally(giveBack)
    return { ...outcome, durationMs: Math.round(clock.nowMs() - startMs) }
  }

  #change(request: Parameters<ControllerCalls['change']>[0]) {
    this.#parts.requireWritable()
    return this.#parts.controller.change(request)
  }

  #putRequest(ref: WebhookRef, { url, headers, owner, secret, onlyCreates }: WebhookSpec, by: Author) {
    const secrets = { ...this.#rotation({ secret }), keepsSecret: secret === undefined }
    return { kind: 'putWebhook', ...targetOf(ref), url, headers, owner, ...secrets, onlyCreates, by } as const
  }

  #rotation({ secret = newWebhookSecret(), graceMs = SECRET_GRACE_MS }: Parameters<Webhooks['rotate']>[1]) {
    return { secret, graceMs, atMs: Math.floor(this.#parts.wallMs()) }
  }

  #find({ topic, name }: WebhookRef): Webhook {
    const webhook = this.#parts.metadata.webhooks.get(webhookKey({ topic: topic.name, name }))
    if (webhook !== undefined) return webhook
    const problem = webhookMissing(topic.name, name)
    throw new SynodError(problem.code, problem.detail, problem)
  }

  #infoOf({ topic, name, url, owner, createdAtMs, headers, formerSecrets }: Webhook): WebhookInfo {
    const untilMs = Math.max(...formerSecrets.map((former) => former.untilMs))
    const formerSecretsUntilMs = untilMs > this.#parts.wallMs() ? untilMs : undefined
    const whyStopped = whyWebhookStopped(this.#parts.owners, { topic, owner })
    return {
      topic,
      name,
      url,
      owner,
      createdAtMs,
      headerNames: Object.keys(headers),
      formerSecretsUntilMs,
      whyStopped,
    }
  }
}

function targetOf({ topic, name }: WebhookRef) {
  return { name: topic.name, topicId: topic.id, webhook: name }
}
