import { openObjectStore } from '../../base/object-store/open-store.ts'
import { StoreError, type ObjectStore } from '../../base/object-store/store.ts'
import { withRetries, type RetryPolicy } from '../client/retry.ts'
import { CommandError, EXIT } from '../process/errors.ts'

const EXIT_CODES = { temporary: EXIT.tryAgain, usage: EXIT.usage, refused: EXIT.dataFolder }

/** Opens a target for a command. The store retries temporary failures, and its errors are `CommandError`s. */
export function openRetryingStore(target: string, retry: RetryPolicy): ObjectStore {
  const retried = <Result>(attempt: () => Promise<Result>) =>
    withRetries(retry, () => attempt().catch(failCommand))
  try {
    const store = openObjectStore(target)
    return {
      target,
      put: (...args) => retried(() => store.put(...args)),
      get: (...args) => retried(() => store.get(...args)),
      list: (folder) => retried(() => store.list(folder)),
      remove: (name) => retried(() => store.remove(name)),
      keepsVersions: () => retried(() => store.keepsVersions()),
    }
  } catch (error) {
    return failCommand(error)
  }
}

function failCommand(error: unknown): never {
  if (!(error instanceof StoreError)) throw error
  throw new CommandError(EXIT_CODES[error.kind], error.message, { hint: error.hint, cause: error.cause })
}
