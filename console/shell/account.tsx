import { useState } from 'preact/hooks'
import { caller, isLoggedIn, logIn, logOut, needsLogin } from '../api/caller.ts'
import { currentBroker, HOME } from '../api/connection.ts'
import { useAction } from '../api/hooks.ts'
import { Button, CodeLine, Field } from '../ui/controls.tsx'
import { Confirm, Dialog } from '../ui/dialog.tsx'
import { PageHead } from '../ui/layout.tsx'
import { ROOT } from '../ui/links.ts'
import { ProblemNote } from '../ui/states.tsx'

/** The user's name, or a way to log in. A cluster without keys needs neither. */
export function Account() {
  const [isOpen, setOpen] = useState(false)
  const close = (): void => setOpen(false)
  const user = caller.value
  if (user === undefined || user.isOpen || needsLogin.value) return null
  return (
    <>
      <Button look="plain" onClick={() => setOpen(true)}>
        {isLoggedIn.value ? user.name.slice(0, 16) : 'Log in'}
      </Button>
      {isOpen && isLoggedIn.value && (
        <Confirm title={`You are logged in as ${user.name}`} verb="Log out" act={logOut} onClose={close}>
          <p>
            Your grants: <code>{user.grants.join(' ') || 'none'}</code>
          </p>
        </Confirm>
      )}
      {isOpen && !isLoggedIn.value && (
        <Dialog label="Log in" onClose={close}>
          <div class="stack">
            <h2>Log in</h2>
            <LoginForm onDone={close} />
          </div>
        </Dialog>
      )}
    </>
  )
}

export function LoginScreen() {
  return (
    <div class="login">
      <PageHead
        title="Log in"
        lead="This cluster asks for a key. The console can do whatever your key allows."
      />
      <LoginForm />
      <section class="stack">
        <p class="muted">An administrator can create a key that may look at everything and change nothing:</p>
        <CodeLine code="synod key create viewer --grant observe --grant 'read:*'" />
      </section>
    </div>
  )
}

export function LoginForm({ onDone }: { onDone?: () => void }) {
  const [key, setKey] = useState('')
  const action = useAction(() => logIn(key.trim()).then(onDone))
  const { id, url } = currentBroker.value
  if (currentBroker.value !== HOME)
    return (
      <p>
        A login counts only at one broker. <a href={url + ROOT}>Open the console of broker {id}</a> and log in
        there.
      </p>
    )
  const submit = (event: Event): void => {
    event.preventDefault()
    action.run()
  }
  return (
    <form class="stack" onSubmit={submit}>
      <Field label="Key" hint="or a token, or a JWT">
        <input
          class="input mono"
          type="password"
          autocomplete="current-password"
          autofocus
          required
          pattern="\s*[!-~]+\s*"
          title="A key is one word."
          value={key}
          onInput={(event) => setKey(event.currentTarget.value)}
        />
      </Field>
      <ProblemNote problem={action.problem} />
      <Button type="submit" look="primary">
        Log in
      </Button>
    </form>
  )
}
