import { inParts } from '../../../base/collections.ts'
import type { BackgroundTask } from '../../../base/time/background-task.ts'
import type { Node } from '../../../replication/node.ts'
import type { Call } from '../../../replication/routing/call.ts'
import type { GracePeriod, ArchiveTarget } from '../../log/archive/target.ts'
import { archiveFolderOf } from '../../log/port/archive.ts'
import type { MetadataGroup } from '../machine/metadata-group.ts'
import type { Metadata } from '../machine/metadata.ts'
import type { DeletedArchive } from '../machine/tables/tables.ts'

const ASK_MS = 2_000
const DELETIONS_AT_ONCE = 8

/**
 * Deletes the archived files of deleted topics, while this broker is the controller. It empties a topic's folder twice: after the grace period, and again
 * when every broker knows of the deletion and no upload from before that can still arrive. Only then does the metadata forget the topic.
 */
export class DeletedArchives {
  readonly #node: Node<Metadata>
  readonly #group: MetadataGroup
  readonly #target: ArchiveTarget
  readonly #task: BackgroundTask
  readonly #appliedSlot: Call<null, number>
  /** For each folder that has been emptied once: the monotonic time of its last emptying, or Infinity until all brokers know. */
  readonly #finalAtMs = new Map<string, number>()
  readonly #graces = new Map<string, GracePeriod>()

  constructor(node: Node<Metadata>, group: MetadataGroup, target: ArchiveTarget) {
    this.#node = node
    this.#group = group
    this.#target = target
    this.#task = node.tasks.add({
      subject: () => 'The deletion of the archives of deleted topics',
      run: () => this.#round(),
    })
    this.#appliedSlot = node.router.calls.define({
      name: 'metadata-slot',
      effect: 'read-only',
      run: () => node.metadata.appliedSlot,
    })
  }

  /** The controller calls this about once a second. */
  wake(): void {
    if (this.#node.metadata.archive.deleted.size > 0) this.#task.wake()
  }

  stop(): void {
    this.#task.stop()
  }

  async #round(): Promise<void> {
    const { metadata, clock } = this.#node
    const { deleted } = metadata.archive
    const finalAtMs = this.#finalAtMs
    for (const byTopic of [finalAtMs, this.#graces])
      for (const id of byTopic.keys()) if (deleted.get(id) === undefined) byTopic.delete(id)
    for (const { id } of deleted.values())
      if (!this.#graces.has(id)) this.#graces.set(id, this.#target.beginGrace())
    const erased = new Set(
      metadata.erasures().map(({ operation: { subject } }) => subject.kind === 'erase' && subject.topic),
    )
    for (const topic of [...deleted.values()]) {
      if (!this.#group.isController || this.#task.isStopped) return
      const [atMs, grace] = [finalAtMs.get(topic.id), this.#graces.get(topic.id)!]
      if ((atMs ?? this.#target.endOf(grace, erased.has(topic.name))) > clock.nowMs()) continue
      await this.#empty(topic, grace)
      if (atMs === undefined) finalAtMs.set(topic.id, Infinity)
      else await this.#group.submit({ kind: 'forgetArchive', topicId: topic.id })
    }
    const unconfirmed = [...finalAtMs].filter(([, atMs]) => atMs === Infinity)
    if (unconfirmed.length === 0 || !(await this.#doAllKnow(metadata.appliedSlot))) return
    for (const [id] of unconfirmed) finalAtMs.set(id, clock.nowMs() + this.#target.lateUploadMs)
  }

  /** Whether all brokers have applied the metadata up to this slot. One that is cut off from the controller may still be uploading. */
  async #doAllKnow(slot: number): Promise<boolean> {
    const { metadata, router } = this.#node
    const members = metadata.brokers().map(({ id }) => id)
    const slots = await router.calls.askAll(members, this.#appliedSlot, null, { timeoutMs: ASK_MS })
    return members.every((id) => (slots.get(id) ?? 0) >= slot)
  }

  async #empty(topic: DeletedArchive, grace: GracePeriod): Promise<void> {
    const target = this.#target
    // Listing each partition by itself bounds the memory.
    for (let partition = 0; partition < topic.partitionCount; partition++) {
      await target.checkMayDelete(grace)
      const folder = target.pathOf(archiveFolderOf(topic, partition))
      for (const files of inParts(await target.use((store) => store.list(folder)), DELETIONS_AT_ONCE))
        await target.use((store) => Promise.all(files.map(({ name }) => store.remove(name))))
    }
  }
}
