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
/** This many partitions share the two looks at the marker. */
const PARTITIONS_PER_STEP = 20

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
  /** For each folder that is partly emptied: the next partition. */
  readonly #nextPartitions = new Map<string, number>()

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
    for (const byTopic of [finalAtMs, this.#graces, this.#nextPartitions])
      for (const id of byTopic.keys()) if (deleted.get(id) === undefined) byTopic.delete(id)
    for (const { id } of deleted.values())
      if (!this.#graces.has(id)) this.#graces.set(id, this.#target.beginGrace())
    const erased = new Set(
      metadata.erasures().map(({ operation: { subject } }) => subject.kind === 'erase' && subject.topic),
    )
    // A payer gets the budget that it has now. Its other topics wait for a later round, behind those of the other payers.
    const spent = new Set<string>()
    for (const topic of [...deleted.values()]) {
      if (!this.#group.isController || this.#task.isStopped) return
      const [atMs, grace] = [finalAtMs.get(topic.id), this.#graces.get(topic.id)!]
      if ((atMs ?? this.#target.endOf(grace, erased.has(topic.name))) > clock.nowMs()) continue
      const { payer = '' } = topic
      if (this.#target.budget.waitMs('deletions', payer) > 0) spent.add(payer)
      if (spent.has(payer) || !(await this.#emptySome(topic, grace))) continue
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

  /** Empties the folders of the next partitions, and returns whether those were the last. The uploads have paid for the deletions. */
  async #emptySome(topic: DeletedArchive, grace: GracePeriod): Promise<boolean> {
    const target = this.#target
    const first = this.#nextPartitions.get(topic.id) ?? 0
    const end = Math.min(topic.partitionCount, first + PARTITIONS_PER_STEP)
    const route = await target.reachForDeletion(grace)
    target.budget.pay('deletions', topic.payer ?? '', end - first + 2)
    // Listing each partition by itself bounds the memory.
    for (let partition = first; partition < end; partition++) {
      const folder = target.pathOf(archiveFolderOf(topic, partition))
      for (const files of inParts(await route.use((store) => store.list(folder)), DELETIONS_AT_ONCE)) {
        target.checkMayDelete(grace)
        await route.use((store) => Promise.all(files.map(({ name }) => store.remove(name))))
      }
    }
    // A folder that was unmounted meanwhile only looks empty.
    await route.checkMarker()
    this.#nextPartitions.set(topic.id, end % topic.partitionCount)
    return end === topic.partitionCount
  }
}
