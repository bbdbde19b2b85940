/** Replaces the package `ws` with the browser's WebSocket. */
export const { WebSocket } = globalThis as unknown as { readonly WebSocket: unknown }
