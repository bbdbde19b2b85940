// The messages that the supervisor of a machine and its brokers send over Node's IPC channel.

export type ToSupervisor =
  /** A broker's readiness report; `reason` is set if it is not ready. It sends the next only after the reply, so none pile up. */
  | { readonly kind: 'report'; readonly reason?: string | undefined }
  /** A broker's reply when it is handed a connection. `isTaken` is false if its listener has already closed. */
  | { readonly kind: 'receipt'; readonly isTaken: boolean }

export type ToBroker =
  /** The reply to a report. `reason`: why some process of the machine is not ready. */
  | { readonly kind: 'machine'; readonly reason?: string | undefined }
  /** Hands a client connection to the broker. The socket is sent along with this message. */
  | { readonly kind: 'connection' }

export const REPORT_MS = 200
/** After this time without a message, the state of the other side is unknown. */
export const SILENT_MS = 3_000
