import { revealed, textOfBase64, type Revealing } from './signs.ts'

/** Renders text with visible escapes for misleading characters, like `ExactText` but without a wrapping element. */
export function withSigns(text: string, options?: Revealing) {
  return revealed(text, options).map((piece) =>
    piece.isSign ? <span class="sign">{piece.text}</span> : piece.text,
  )
}

/** An annotation about a value, such as "empty", styled so that it cannot be mistaken for the value itself. */
export function Remark({ children }: { children: string }) {
  return <span class="remark">{children}</span>
}

interface ExactTextProps {
  text: string | undefined
  /** Bytes that are not UTF-8, instead of `text`. */
  base64?: string | undefined
  keepsLines?: boolean
}

/** Shows untrusted text, such as a key or a value. Invisible and look-alike characters are escaped, so it cannot mislead. */
export function ExactText({ text, base64, keepsLines = false }: ExactTextProps) {
  const whole = base64 === undefined ? text : textOfBase64(base64)
  if (whole === undefined || whole === '') return <Remark>{whole === undefined ? 'none' : 'empty'}</Remark>
  return <span class="exact">{withSigns(whole, { keepsLines })}</span>
}
