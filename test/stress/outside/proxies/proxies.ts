import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'

/** A proxy with the configuration that the documents show: it listens on port 8000, and the brokers on 8080 to 8082. */
export interface Proxy {
  readonly program: string
  readonly file: string
  /** Run in the folder of `file`. */
  readonly args: readonly string[]
  readonly configuration: string
  /** Whether it keeps a large upload going while the response flows. */
  readonly isFullDuplex: boolean
}

function block(page: string, language: string): string {
  const code = new RegExp(`^\`\`\`${language}\n([^]*?)^\`\`\`$`, 'm').exec(readFileSync(page, 'utf8'))?.[1]
  assert.ok(code !== undefined, `${page} has no ${language} block.`)
  return code
}

/** The documented server with TLS on port 8443 and without on port 8000, inside the frame that a distribution provides. */
function nginxConfiguration(): string {
  const server = block('docs/guides/proxies.md', 'nginx')
    .replaceAll('/etc/nginx/log1', 'broker')
    .replace('listen 443', 'listen 127.0.0.1:8000; listen 127.0.0.1:8443')
  const folders = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
    (kind) => `${kind}_temp_path ${kind};`,
  )
  return `daemon off; master_process off; pid pid; error_log stderr; events {} http { access_log off; ${folders.join(' ')}\n${server}}`
}

export function documentedProxies(): readonly Proxy[] {
  const shown = (language: string) => ({
    configuration: block('docs/guides/proxies.md', language),
    isFullDuplex: true,
  })
  return [
    {
      program: 'nginx',
      file: 'nginx.conf',
      args: ['-p', '.', '-c', 'nginx.conf'],
      configuration: nginxConfiguration(),
      isFullDuplex: false,
    },
    { program: 'haproxy', file: 'haproxy.cfg', args: ['-db', '-f', 'haproxy.cfg'], ...shown('haproxy') },
    { program: 'caddy', file: 'Caddyfile', args: ['run'], ...shown('caddy') },
    { program: 'traefik', file: 'traefik.yaml', args: ['--configFile=traefik.yaml'], ...shown('yaml') },
  ]
}
