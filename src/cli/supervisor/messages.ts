// The messages that the supervisor of a machine and its brokers send over Node's IPC channel.

export type ToSupervisor =
  /** `reason`: why the broker is not ready. It sends the next report only after the reply, so none pile up. */
  | { readonly kind: 'report'; readonly reason?: string | undefined }
  /** The reply to a connection. A broker whose port has closed does not take it. */
  | { readonly kind: 'receipt'; readonly isTaken: boolean }

export type ToBroker =
  /** The reply to a report. `reason`: why some process of the machine is not ready. */
  | { readonly kind: 'machine'; readonly reason?: string | undefined }
  /** Comes with a socket. */
  | { readonly kind: 'connection' }

export const REPORT_MS = 200
/** After this time without a message, the state of the other side is unknown. */
export const SILENT_MS = 3_000
