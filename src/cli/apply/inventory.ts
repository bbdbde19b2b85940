// Remembers in the cluster what a file has declared, so that a later run resets and prunes nothing else.
import { isDeepStrictEqual } from 'node:util'
import { mapConcurrently } from '../../base/collections.ts'
import { allItems, dataOf, type ClusterClient } from '../client/cluster-client.ts'
import { isProblemWith } from '../client/errors.ts'
import type { ScopedInventories } from '../../services/metadata/port/inventory.ts'

export interface EntryName {
  readonly kind: 'topic' | 'group' | 'webhook' | 'schedule' | 'issuer' | 'api-key'
  /** The topic of a group, a webhook or a schedule. */
  readonly topic?: string
  readonly name: string
}

/** As the output and the file's `keep` name an entry. */
export function entryTitle({ kind, topic, name }: EntryName): string {
  return `${kind} ${topic === undefined ? '' : `${topic}/`}${name}`
}

export const ALL_TOPICS: EntryName = { kind: 'topic', name: '*' }

const SAVES_AT_ONCE = 8

const scopeOf = ({ kind, topic = '', name }: EntryName): string => (kind === 'topic' ? name : topic)
/** A path is `KIND/NAME` for an entry, and `KIND/NAME/FIELD` for one of its fields. */
const pathOf = ({ kind, name }: EntryName, ...field: string[]): string =>
  [kind, name, ...field].map((part) => encodeURIComponent(Buffer.from(part).toString())).join('/')

/** The inventory of one file. An entry stays in it until it is pruned, even if runs without --prune come between. */
export class FileInventory {
  /** The items of `keep` that have prevented a deletion. */
  readonly spared = new Set<string>()
  readonly #name: string
  readonly #keep: ReadonlySet<string>
  /** By topic, or '' for the API keys and issuers: the paths of this file before the run, and those of all other files. */
  readonly #stored = new Map<
    string,
    { readonly own: ReadonlySet<string>; readonly others: ReadonlySet<string> }
  >()
  /** The same keys: the new paths of each entry that this run declares or gives up. */
  readonly #changed = new Map<string, Map<string, readonly string[]>>()

  private constructor(
    name: string,
    keep: readonly string[],
    all: readonly Omit<ScopedInventories, 'bytes'>[],
  ) {
    this.#name = name
    this.#keep = new Set(keep)
    for (const { topic, inventories } of all) {
      const pathsOf = (isOwn: boolean) =>
        new Set(inventories.flatMap((each) => ((each.name === name) === isOwn ? each.paths : [])))
      this.#stored.set(topic, { own: pathsOf(true), others: pathsOf(false) })
    }
  }

  static async read(
    { api }: ClusterClient,
    name: string,
    keep: readonly string[] = [],
  ): Promise<FileInventory> {
    const all = await allItems((query) => dataOf(api.GET('/v1/inventories', { params: { query } })))
    return new FileInventory(name, keep, all)
  }

  /** Notes the fields that the file gives an entry. Returns the test for a field that the file has dropped, and that no other file declares. */
  declare(entry: EntryName, fields: readonly string[] = []): (field: string) => boolean {
    this.#set(entry, [pathOf(entry), ...fields.map((field) => pathOf(entry, field))])
    return (field) => !fields.includes(field) && this.ownsAlone(entry, field)
  }

  /** Whether this file has declared the entry or its field in an earlier run, and no other file has. */
  ownsAlone(entry: EntryName, ...field: string[]): boolean {
    const [stored, path] = [this.#stored.get(scopeOf(entry)), pathOf(entry, ...field)]
    return stored !== undefined && stored.own.has(path) && !stored.others.has(path)
  }

  /** Whether `keep` protects the entry. It then stays in the inventory, so that a later run can prune it. */
  spares(entry: EntryName): boolean {
    const titles = (entry.kind === 'topic' ? [entry, ALL_TOPICS] : [entry]).map(entryTitle)
    const item = titles.find((title) => this.#keep.has(title))
    if (item !== undefined && this.ownsAlone(entry)) this.spared.add(item)
    return item !== undefined
  }

  /** For --prune: removes an entry from the inventory, and returns whether to delete it. The last file that gives it up does. */
  giveUp(entry: EntryName): boolean {
    if (this.spares(entry)) return false
    this.#set(entry, [])
    return this.ownsAlone(entry)
  }

  /** Stores what has changed, for the topics that `mayManage` accepts. Returns a sentence for each part that found no room. */
  async save({ api }: ClusterClient, mayManage: (topic: string) => boolean): Promise<string[]> {
    const notes = await mapConcurrently([...this.#changed], SAVES_AT_ONCE, async ([topic, entries]) => {
      const before = this.#stored.get(topic)?.own ?? new Set()
      const kept = [...before].filter((path) => !entries.has(path.split('/', 2).join('/')))
      const paths = new Set([kept, ...entries.values()].flat())
      if (isDeepStrictEqual(paths, before) || (topic !== '' && !mayManage(topic))) return []
      const body = { name: this.#name, paths: [...paths] }
      try {
        await (topic === ''
          ? api.POST('/v1/inventories', { body })
          : api.POST('/v1/topics/{topic}/inventories', { params: { path: { topic } }, body }))
        return []
      } catch (error) {
        if (isProblemWith(error, 'topic-not-found', 'topic-deleted')) return []
        // A tenant can use up the room of its own topic, and that must not fail the runs of others.
        if (!isProblemWith(error, 'invalid-config', 'batch-too-large')) throw error
        return `The cluster has no room to remember the entries for ${topic || 'API keys and issuers'}, so later runs cannot reset or prune the new ones.`
      }
    })
    return notes.flat()
  }

  #set(entry: EntryName, paths: readonly string[]): void {
    const entries = this.#changed.get(scopeOf(entry)) ?? new Map<string, readonly string[]>()
    this.#changed.set(scopeOf(entry), entries.set(pathOf(entry), paths))
  }
}
