import { Metadata } from '../../services/metadata/machine/metadata.ts'
import type { StoredGroup } from '../../replication/hosting/group-kind.ts'

/** Replays the stored log, including entries that may not be chosen, up to its end or first damaged entry. */
export function heldMetadata({ rows, applied, recovered }: StoredGroup): Metadata {
  const metadata = new Metadata()
  metadata.restore(rows, applied)
  for (const [index, entry] of recovered.tail.entries()) {
    if (entry.slot !== applied.slot + index + 1) break
    metadata.apply(entry)
  }
  return metadata
}
