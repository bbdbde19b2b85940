import type { BackgroundTask } from '../../../base/time/background-task.ts'
import type { Node } from '../../../replication/node.ts'
import { SMALL_REQUEST_MS, type StoreRoute } from '../../log/archive/store-access.ts'
import type { ArchiveTarget } from '../../log/archive/target.ts'
import type { MetadataGroup } from '../machine/metadata-group.ts'
import type { Metadata } from '../machine/metadata.ts'

/** No topic's name begins with a dot. */
const CLAIMS = '.synod-claims'
/** Bounds the command that dismisses them. Each cluster has one or two claims. */
const RIVALS_MAX = 100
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

  /** The claims of other clusters. Error: 'archive-unavailable'. */
  async rivals(): Promise<string[]> {
    const found = await this.#list(await this.#target.access.reach())
    return found.filter((id) => !this.#node.metadata.archive.claims.ids.includes(id)).slice(0, RIVALS_MAX)
  }

  async #renew(): Promise<void> {
    const { metadata, clock, newId } = this.#node
    if (!this.#group.isController || !metadata.archive.isInUse) return
    if (clock.nowMs() < this.#dueAtMs) return this.wake()
    const { ids, generation, dismissed = [] } = metadata.archive.claims
    const route = await this.#target.access.reach()
    const [found, latest] = [await this.#list(route), ids.at(-1)]
    const known = found.filter((id) => ids.includes(id) || dismissed.includes(id))
    const hasRival = known.length < found.length
    // A generation counts only if other clusters could see its claim.
    if (latest === undefined || found.includes(latest) || (hasRival && !metadata.archive.claims.hasRival)) {
      for (const id of known) if (id !== latest) await route.use((store) => store.remove(this.#fileOf(id)))
      await this.#group.submit({ kind: 'renewArchiveClaim', generation, id: newId(), hasRival })
    }
    const id = metadata.archive.claims.ids.at(-1)
    if (id !== undefined)
      await route.use((store) => store.put(this.#fileOf(id), CLAIM_TEXT, SMALL_REQUEST_MS))
    this.#dueAtMs = clock.nowMs() + this.#target.claimEveryMs
    this.wake()
  }

  async #list(route: StoreRoute): Promise<string[]> {
    const files = await route.use((store) => store.list(this.#target.pathOf(CLAIMS)))
    // A folder can also hold unfinished files, and those of NFS or a file manager. Their names have a dot.
    return files.map(({ name }) => name.split('/').at(-1)!).filter((id) => !id.includes('.'))
  }

  #fileOf(id: string): string {
    return this.#target.pathOf(`${CLAIMS}/${id}`)
  }
}
