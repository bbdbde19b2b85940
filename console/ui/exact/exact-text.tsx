import { revealed, textOfBase64, type Revealing } from './signs.ts'

/** The text with signs, for a caller that has its own element. */
export function withSigns(text: string, options?: Revealing) {
  return revealed(text, options).map((piece) =>
    piece.isSign ? <span class="sign">{piece.text}</span> : piece.text,
  )
}

/** Says something about a value, such as "empty", in a look that no value can have. */
export function Remark({ children }: { children: string }) {
  return <span class="remark">{children}</span>
}

interface ExactTextProps {
  text: string | undefined
  /** Bytes that are not UTF-8, instead of `text`. */
  base64?: string | undefined
  keepsLines?: boolean
}

/** Shows a key, a header, a value or an error that someone else wrote, so that it cannot pass for another text. */
export function ExactText({ text, base64, keepsLines = false }: ExactTextProps) {
  const whole = base64 === undefined ? text : textOfBase64(base64)
  if (whole === undefined || whole === '') return <Remark>{whole === undefined ? 'none' : 'empty'}</Remark>
  return <span class="exact">{withSigns(whole, { keepsLines })}</span>
}
