/** Puts an IPv6 address in brackets (RFC 3986 section 3.2.2). */
export function httpUrl(
  { host, port }: { readonly host: string; readonly port: number },
  hasTls = false,
): string {
  return `${hasTls ? 'https' : 'http'}://${host.includes(':') ? `[${host}]` : host}:${port}`
}
