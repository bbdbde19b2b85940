/** Whether a host name or socket address is reachable only from this machine. */
export function isLoopback(host = ''): boolean {
  return isLocalhost(host) || /^(::ffff:)?127(\.\d{1,3}){3}$/.test(host)
}

/** The three spellings of localhost. The origin check trusts only these, not the rest of 127.0.0.0/8. */
export function isLocalhost(host: string): boolean {
  return host === 'localhost' || host === '127.0.0.1' || host === '::1'
}

/** Whether a URL names this machine. */
export function isLoopbackUrl(url: string): boolean {
  return isLoopback(/^https?:\/\/(?:\[([^\]]*)\]|([^:/]*))(?::\d*)?(?:\/|$)/.exec(url)?.slice(1).join(''))
}
