import type { ComponentChildren, ComponentProps } from 'preact'
import { useState } from 'preact/hooks'
import { whyRefused, type Need } from '../api/caller.ts'
import { Icon, type IconName } from './icon.tsx'
import { language } from './preferences.ts'
import { useShortcut } from './shortcuts.ts'

const COPIED_MS = 1_500

type ButtonProps = Omit<ComponentProps<'button'>, 'class'> & {
  /** Any of `primary`, `danger`, `small` and `plain`. */
  look?: string
  /** Marks a button that changes the cluster. Without the right, the button is off and says why. */
  needs?: Need | undefined
}

export function Button({ look = '', needs, ...rest }: ButtonProps) {
  const [isExplained, setExplained] = useState(false)
  const refusal = needs && whyRefused(...needs)
  if (refusal === undefined) return <button type="button" class={`button ${look}`} {...rest} />
  // Unlike a disabled button, this one can be focused and tapped, so every user can get the reason.
  return (
    <>
      <button
        {...rest}
        type="button"
        class={`button ${look}`}
        aria-disabled="true"
        title={refusal}
        onClick={() => setExplained(true)}
      />
      {isExplained && (
        <span class="refusal" role="alert">
          {refusal}
        </span>
      )}
    </>
  )
}

/** Copies text to the clipboard. It falls back to `execCommand`, because the Clipboard API exists only on HTTPS and on localhost. */
async function copyText(text: string): Promise<void> {
  if (isSecureContext) return navigator.clipboard.writeText(text)
  const fill = (event: ClipboardEvent): void => {
    event.clipboardData?.setData('text/plain', text)
    event.preventDefault()
  }
  document.addEventListener('copy', fill, { once: true })
  document.execCommand('copy')
}

interface CopyButtonProps {
  text: string | (() => string | Promise<string>)
  label?: string
  icon?: IconName
  look?: string
  /** A keyboard shortcut that also copies the text. */
  shortcut?: string
}

export function CopyButton({
  text,
  label = 'Copy',
  icon = 'copy',
  look = 'small',
  shortcut,
}: CopyButtonProps) {
  const [isCopied, setCopied] = useState(false)
  const copy = async (): Promise<void> => {
    await copyText(typeof text === 'string' ? text : await text())
    setCopied(true)
    setTimeout(() => setCopied(false), COPIED_MS)
  }
  useShortcut(shortcut, label, copy)
  return (
    <Button look={look} onClick={() => void copy()}>
      <Icon name={isCopied ? 'check' : icon} size={14} />
      {label}
      <span class="visually-hidden" role="status">
        {isCopied && 'Copied'}
      </span>
    </Button>
  )
}

interface SegmentedProps<Value> {
  label: string
  options: readonly (readonly [value: Value, text: ComponentChildren])[]
  value: Value
  onChange: (value: Value) => void
}

export function Segmented<Value>({ label, options, value, onChange }: SegmentedProps<Value>) {
  return (
    <div class="segmented" role="group" aria-label={label}>
      {options.map(([option, text]) => (
        <button type="button" aria-pressed={option === value} onClick={() => onChange(option)}>
          {text}
        </button>
      ))}
    </div>
  )
}

/** A label around one control, such as `<input class="input" />`. */
export function Field({
  label,
  hint,
  children,
}: {
  label: string
  hint?: string
  children: ComponentChildren
}) {
  return (
    <label class="field">
      <span>
        {label} <small>{hint}</small>
      </span>
      {children}
    </label>
  )
}

interface TextFieldProps {
  autofocus?: boolean
  placeholder: string
  label: string
  hint?: string
  /** What is wrong with the value, if anything. */
  mistake?: string | false | undefined
  value: string
  onChange: (value: string) => void
}

/** A field for a name, which has no spaces. */
export function TextField({ label, hint = '', mistake, onChange, ...rest }: TextFieldProps) {
  return (
    <div class="field">
      <Field label={label} hint={hint}>
        <input
          class="input mono"
          autocomplete="off"
          autocapitalize="off"
          spellcheck={false}
          aria-invalid={Boolean(mistake)}
          onInput={(event) => onChange(event.currentTarget.value.trim())}
          {...rest}
        />
      </Field>
      {mistake && (
        <p class="small trouble" role="alert">
          {mistake}
        </p>
      )}
    </div>
  )
}

/** Matches a word that must not wrap, not even at its hyphens, together with a line-continuation backslash after it. */
const WORD = /(\S+(?: \\$)?)/m

/** A code snippet with a copy button. Given one text per language, it offers a choice, which applies to all snippets. */
export function CodeLine({ code }: { code: string | Readonly<Record<string, string>> }) {
  if (typeof code === 'string')
    return (
      <div class="code-line">
        <pre>{code.split(WORD).map((part, index) => (index % 2 === 0 ? part : <span>{part}</span>))}</pre>
        <CopyButton text={code} />
      </div>
    )
  const names = Object.keys(code)
  const chosen = names.find((name) => name === language.value) ?? names[0] ?? ''
  return (
    <div class="stack">
      <div>
        <Segmented
          label="Language"
          options={names.map((name) => [name, name])}
          value={chosen}
          onChange={(name) => (language.value = name)}
        />
      </div>
      <CodeLine code={code[chosen] ?? ''} />
    </div>
  )
}
