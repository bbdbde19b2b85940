import type { BackgroundTask } from '../../../base/time/background-task.ts'
import type { Node } from '../../../replication/node.ts'
import { SMALL_REQUEST_MS, type ArchiveTarget } from '../../log/archive/target.ts'
import type { MetadataGroup } from '../machine/metadata-group.ts'
import type { Metadata } from '../machine/metadata.ts'

/** No topic's name begins with a dot. */
const CLAIMS = '.synod-claims'
const CLAIM_TEXT = Buffer.from('A cluster that uses this archive replaces this file regularly.\n')

/**
 * Finds out whether a copy of this cluster uses the same archive (../../log/archive/DESIGN.md#claims). The controller keeps replacing a file
 * whose random name it has first committed. So a file that the metadata does not name comes from a history that has forked from this one.
 */
export class ArchiveClaims {
  readonly #node: Node<Metadata>
  readonly #group: MetadataGroup
  readonly #target: ArchiveTarget
  readonly #task: BackgroundTask
  #dueAtMs = -Infinity

  constructor(node: Node<Metadata>, group: MetadataGroup, target: ArchiveTarget) {
    this.#node = node
    this.#group = group
    this.#target = target
    this.#task = node.tasks.add({ subject: () => 'The claim on the archive', run: () => this.#renew() })
  }

  /** The controller calls this about once a second. */
  wake(): void {
    const { metadata, clock } = this.#node
    if (metadata.archive.isInUse) this.#task.wake(Math.max(0, this.#dueAtMs - clock.nowMs()))
  }

  stop(): void {
    this.#task.stop()
  }

  /** Removes the claims of other clusters. One that still runs writes a new one. Error: 'archive-unavailable'. */
  async removeRivals(): Promise<void> {
    await this.#remove(
      (await this.#list()).filter((id) => !this.#node.metadata.archive.claims.ids.includes(id)),
    )
  }

  async #renew(): Promise<void> {
    const { metadata, clock, newId } = this.#node
    if (!this.#group.isController || !metadata.archive.isInUse) return
    if (clock.nowMs() < this.#dueAtMs) return this.wake()
    const { ids, generation } = metadata.archive.claims
    const [found, latest] = [await this.#list(), ids.at(-1)]
    const hasRival = found.some((id) => !ids.includes(id))
    // A generation counts only if other clusters could see its claim.
    if (latest === undefined || found.includes(latest) || (hasRival && !metadata.archive.claims.hasRival)) {
      await this.#remove(found.filter((id) => id !== latest && ids.includes(id)))
      await this.#group.submit({ kind: 'renewArchiveClaim', generation, id: newId(), hasRival })
    }
    const id = metadata.archive.claims.ids.at(-1)
    if (id !== undefined)
      await this.#target.use((store) => store.put(this.#fileOf(id), CLAIM_TEXT, SMALL_REQUEST_MS))
    this.#dueAtMs = clock.nowMs() + this.#target.claimEveryMs
    this.wake()
  }

  async #list(): Promise<string[]> {
    await this.#target.checkMarker()
    const files = await this.#target.use((store) => store.list(this.#target.pathOf(CLAIMS)))
    // A folder can also hold unfinished files, and those of NFS or a file manager. Their names have a dot.
    return files.map(({ name }) => name.split('/').at(-1)!).filter((id) => !id.includes('.'))
  }

  async #remove(ids: readonly string[]): Promise<void> {
    for (const id of ids) await this.#target.use((store) => store.remove(this.#fileOf(id)))
  }

  #fileOf(id: string): string {
    return this.#target.pathOf(`${CLAIMS}/${id}`)
  }
}
