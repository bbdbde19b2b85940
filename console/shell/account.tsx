import { useState } from 'preact/hooks'
import type { Provider } from '../../src/api/http/docs/served.ts'
import { caller, hasLoginEnded, isLoggedIn, logIn, logOut, needsLogin, ruleOutcomes } from '../api/caller.ts'
import { currentBroker, HOME } from '../api/connection.ts'
import { useAction } from '../api/hooks.ts'
import { startLogin } from '../api/provider-login.ts'
import { SERVED } from '../api/served.ts'
import type { Problem, Schemas } from '../api/types.ts'
import { Button, CodeLine, Field } from '../ui/controls.tsx'
import { Confirm, Dialog } from '../ui/dialog.tsx'
import { PageHead } from '../ui/layout.tsx'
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
          <RuleOutcomes rules={ruleOutcomes.value ?? user.rules} />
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

interface LoginProps {
  /** Why the login at a provider has failed. */
  problem?: Problem
  /** Where to continue after a login at a provider. Default: the current address. */
  wanted?: string
  onDone?: () => void
}

export function LoginScreen(props: LoginProps) {
  const hasProviders = SERVED.providers.length > 0
  const lead = hasLoginEnded.value
    ? 'Your login has expired or was revoked. Log in again to continue where you were.'
    : hasProviders
      ? 'The console can do whatever your account or your API key allows.'
      : 'This cluster asks for an API key. The console can do whatever your key allows.'
  return (
    <div class="login">
      <PageHead title="Log in" lead={lead} />
      <LoginForm {...props} />
      {!hasProviders && (
        <section class="stack">
          <p class="muted">
            An administrator can create an API key that may look at everything and change nothing:
          </p>
          <CodeLine code="synod api-key create viewer --grant observe --grant 'read:*'" />
        </section>
      )}
    </div>
  )
}

export function LoginForm({ problem, wanted, onDone }: LoginProps) {
  const [key, setKey] = useState('')
  const action = useAction(() => logIn(key.trim()).then(onDone))
  const hasProviders = SERVED.providers.length > 0
  const { id, url } = currentBroker.value
  if (currentBroker.value !== HOME)
    return (
      <p>
        A login counts only at one broker. <a href={`${url}/console/`}>Open the console of broker {id}</a> and
        log in there.
      </p>
    )
  const submit = (event: Event): void => {
    event.preventDefault()
    action.run()
  }
  return (
    <form class="stack" onSubmit={submit}>
      {problem !== undefined && action.problem === undefined && <Refusal problem={problem} />}
      {SERVED.providers.map((provider) => (
        <ProviderButton provider={provider} wanted={wanted} />
      ))}
      <Field label="API key" hint="or a token, or a JWT">
        <input
          class="input mono"
          type="password"
          autocomplete="current-password"
          autofocus={!hasProviders}
          required
          pattern="\s*[!-~]+\s*"
          title="An API key is one word."
          value={key}
          onInput={(event) => setKey(event.currentTarget.value)}
        />
      </Field>
      {action.problem !== undefined && <Refusal problem={action.problem} />}
      <Button type="submit" look={hasProviders ? '' : 'primary'}>
        {hasProviders ? 'Log in with the API key' : 'Log in'}
      </Button>
    </form>
  )
}

function ProviderButton({ provider, wanted }: { provider: Provider; wanted: string | undefined }) {
  const action = useAction(() => startLogin(provider, wanted ?? location.pathname + location.hash))
  return (
    <>
      <Button look="primary" onClick={() => action.run()}>
        Log in with {provider.name}
      </Button>
      <ProblemNote problem={action.problem} />
    </>
  )
}

function Refusal({ problem }: { problem: Problem }) {
  return (
    <>
      <ProblemNote problem={problem} />
      <RuleOutcomes rules={ruleOutcomes.value} />
    </>
  )
}

function RuleOutcomes({ rules = [] }: { rules: Schemas['Caller']['rules'] }) {
  if (rules.length === 0) return null
  return (
    <div class="small">
      <p>The rules of your issuer:</p>
      <ol class="rules">
        {rules.map(({ claim, outcome, detail }) => (
          <li class={outcome === 'matched' ? undefined : 'muted'}>
            <code>{claim}</code>: {detail}
          </li>
        ))}
      </ol>
    </div>
  )
}
