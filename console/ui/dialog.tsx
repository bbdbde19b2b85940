import { signal } from '@preact/signals'
import type { ComponentChildren } from 'preact'
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { clusterName, useNameUpdates } from '../api/cluster-name.ts'
import { useAction } from '../api/hooks.ts'
import { Button, CodeLine, Field } from './controls.tsx'
import { Icon } from './icon.tsx'
import { ProblemNote } from './states.tsx'

/** Holds a dialog that must stay open even if its screen is replaced, for example when the login ends or the user presses Back. */
export const lastingDialog = signal<ComponentChildren>(undefined)

interface DialogProps {
  label: string
  class?: string
  /** Keeps the dialog open while a request is running. Closing would not stop the request, and would hide its outcome. */
  isBusy?: boolean
  onClose: () => void
  children: ComponentChildren
}

/** A modal dialog, open while it is rendered. Escape and a click outside call `onClose`. */
export function Dialog({ label, isBusy = false, onClose, ...rest }: DialogProps) {
  const ref = useRef<HTMLDialogElement>(null)
  useLayoutEffect(() => {
    const opener = document.activeElement as HTMLElement | null
    const dialog = ref.current
    dialog?.showModal()
    return () => {
      dialog?.close()
      opener?.focus()
    }
  }, [])
  const close = (event: Event): void => (isBusy && event.cancelable ? event.preventDefault() : onClose())
  const closeIfOutside = (event: MouseEvent): void => {
    const { target, clientX: x, clientY: y } = event
    const box = ref.current?.getBoundingClientRect()
    if (target === ref.current && box && (x < box.left || x > box.right || y < box.top || y > box.bottom))
      close(event)
  }
  // While busy, block the Escape key itself, because browsers ignore `preventDefault` on a second `cancel` event.
  const holdEscape = (event: KeyboardEvent) => isBusy && event.key === 'Escape' && event.preventDefault()
  return (
    <dialog
      ref={ref}
      aria-label={label}
      onCancel={close}
      onKeyDown={holdEscape}
      onMouseDown={closeIfOutside}
      {...rest}
    />
  )
}

interface ConfirmProps {
  title: string
  /** Says what will happen, and may hold fields. */
  children: ComponentChildren
  /** The text of the button. */
  verb: string
  /** The label of the cancel button. */
  back?: string
  /** A shell command that makes the same change, shown for copying. */
  command?: string | undefined
  /** For a change that cannot be undone: the user must type this name. */
  name?: string | undefined
  isInvalid?: boolean
  /** The dialog closes when this succeeds, and otherwise shows the problem. */
  act: () => Promise<unknown>
  onClose: () => void
}

/** Names the cluster, because the dialog covers the header, and the user may have several clusters open. */
function DialogHead({ title }: { title: string }) {
  // Reload the cluster's name, which can otherwise be half a minute out of date.
  useNameUpdates()
  return (
    <div class="dialog-head">
      <h2>{title}</h2>
      <p>
        <Icon name="server" size={14} /> Cluster <b>{clusterName.value}</b>
      </p>
    </div>
  )
}

/** A dialog that describes a change, and makes it once the user confirms. */
export function Confirm({
  title,
  children,
  verb,
  back = 'Cancel',
  command,
  name,
  isInvalid = false,
  act,
  onClose,
}: ConfirmProps) {
  const [typed, setTyped] = useState('')
  const action = useAction(() => act().then(onClose))
  const submit = (event: Event): void => {
    event.preventDefault()
    action.run()
  }
  return (
    <Dialog label={title} isBusy={action.isRunning} onClose={onClose}>
      <form class="stack" onSubmit={submit}>
        <DialogHead title={title} />
        {children}
        {name !== undefined && (
          <Field label={`Type ${name} to confirm`}>
            <input
              class="input mono"
              autofocus
              autocapitalize="off"
              spellcheck={false}
              autocomplete="off"
              value={typed}
              onInput={(event) => setTyped(event.currentTarget.value)}
            />
          </Field>
        )}
        {command !== undefined && <CodeLine code={command} />}
        <ProblemNote problem={action.problem} isChange />
        <div class="row dialog-buttons">
          <Button
            type="submit"
            look={name === undefined ? 'primary' : 'primary danger'}
            disabled={isInvalid || (name !== undefined && typed !== name)}
            aria-disabled={action.isRunning}
          >
            {verb}
          </Button>
          <Button disabled={action.isRunning} onClick={onClose}>
            {back}
          </Button>
        </div>
      </form>
    </Dialog>
  )
}

interface SecretDialogProps {
  label: string
  title?: string
  secret: string
  /** A sentence on why this is the only chance to copy the secret. */
  reason: string
  /** How to use the secret. */
  children: ComponentChildren
}

/** Shows a secret once. Put it into `lastingDialog`. Only its button closes it, because a stray click would lose the secret. */
export function SecretDialog({ label, title = label, secret, reason, children }: SecretDialogProps) {
  const close = () => (lastingDialog.value = undefined)
  return (
    <Dialog label={label} isBusy onClose={close}>
      <div class="stack">
        <DialogHead title={title} />
        <div class="field secret">
          <p>
            <b>Copy it now.</b> {reason}
          </p>
          <CodeLine code={secret} />
        </div>
        {children}
        <div class="row">
          <Button look="primary" onClick={close}>
            I have stored it
          </Button>
        </div>
      </div>
    </Dialog>
  )
}
