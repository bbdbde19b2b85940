import { useEffect, useState } from 'preact/hooks'
import { useAction } from '../api/hooks.ts'
import { finishLogin, takeAttempt } from '../api/provider-login.ts'
import { ROOT } from '../ui/links.ts'
import { go, type ScreenProps } from '../ui/router.ts'
import { Waiting } from '../ui/states.tsx'
import { LoginScreen } from './account.tsx'

/** The OAuth callback screen, to which the identity provider sends the browser back. */
export function LoginReturn({ params: [provider = ''] }: ScreenProps) {
  const [attempt] = useState(takeAttempt)
  const wanted = attempt?.wanted ?? ROOT
  const leave = (): void => go(wanted, { replace: true })
  const action = useAction(() => {
    const response = new URLSearchParams(location.search)
    // Remove the authorization code from the URL, so that it does not stay in the browser's history.
    go(location.pathname, { replace: true })
    return finishLogin(provider, response, attempt).then(leave)
  })
  useEffect(() => action.run(), [])
  if (action.problem === undefined) return <Waiting />
  return <LoginScreen problem={action.problem} wanted={wanted} onDone={leave} />
}
