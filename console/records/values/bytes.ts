const HEX_WIDTH = 8

/** Lines of offset, bytes and their ASCII text, as `hexdump -C` prints them. Eight bytes fit the record panel. */
export function* hexLines(bytes: Uint8Array): Generator<readonly [offset: string, rest: string]> {
  for (let at = 0; at < bytes.length; at += HEX_WIDTH) {
    const line = [...bytes.subarray(at, at + HEX_WIDTH)]
    const hex = line.map((byte) => byte.toString(16).padStart(2, '0')).join(' ')
    const text = line.map((byte) => (byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte) : '.')).join('')
    yield [at.toString(16).padStart(6, '0'), `  ${hex.padEnd(HEX_WIDTH * 3)} ${text}\n`]
  }
}

const SIGNATURES: readonly (readonly [type: string, pattern: RegExp])[] = [
  ['image/png', /^\x89PNG\r\n/],
  ['image/jpeg', /^\xff\xd8\xff/],
  ['image/gif', /^GIF8[79]a/],
  ['image/webp', /^RIFF.{4}WEBP/s],
  ['image/avif', /^.{4}ftypavif/s],
]

/** The type of a raster image, by its first bytes. The producer's content type could name SVG, which can hold scripts. */
export function rasterType(bytes: Uint8Array): string | undefined {
  const start = String.fromCharCode(...bytes.subarray(0, 12))
  return SIGNATURES.find(([, pattern]) => pattern.test(start))?.[0]
}

/** Decodes up to `bytesMax` bytes of UTF-8. It drops a character that is cut in two, and keeps a byte order mark. */
export function textOf(bytes: Uint8Array, bytesMax = bytes.length): string {
  let end = Math.min(bytesMax, bytes.length)
  while (end > 0 && ((bytes[end] ?? 0) & 0xc0) === 0x80) end--
  return decoder.decode(bytes.subarray(0, end))
}

const decoder = new TextDecoder('utf-8', { ignoreBOM: true })
