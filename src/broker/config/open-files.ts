/** The clients' share of the file descriptors. The rest is for peers and for the store, which stops the broker if it cannot open a file. */
const CLIENTS_SHARE = 3 / 4

/** The limit of client connections. It keeps clients from exhausting the file descriptors. */
export function connectionsWithin(openFilesMax: number): number {
  return Math.floor(openFilesMax * CLIENTS_SHARE)
}

/** The measured memory of one idle connection. */
const CONNECTION_BYTES = { plain: 10 * 1024, tls: 38 * 1024 }

export function connectionsInMemory(bytes: number, hasTls: boolean): number {
  return Math.floor(bytes / CONNECTION_BYTES[hasTls ? 'tls' : 'plain'])
}

/** The peers' share of the file descriptors: half of those that clients may not use. The store needs the other half. */
const BROKERS_SHARE = 1 / 8
/** The lowest limit on peer connections: enough for 64 brokers, even with few file descriptors. */
const BROKER_CONNECTIONS_MIN = 256

/** The limit of incoming connections from peers. */
export function brokerConnectionsWithin(openFilesMax: number): number {
  return Math.max(BROKER_CONNECTIONS_MIN, Math.floor(openFilesMax * BROKERS_SHARE))
}

let known: number | undefined

/** The file descriptor limit of this process. Infinity if it is unlimited or unknown. */
export function openFilesMax(): number {
  // The report takes about 10 ms, and describes every open socket.
  if (known !== undefined) return known
  const { userLimits } = process.report.getReport() as {
    readonly userLimits?: { readonly open_files?: { readonly soft?: unknown } }
  }
  const limit = userLimits?.open_files?.soft
  return (known = typeof limit === 'number' ? limit : Infinity)
}
