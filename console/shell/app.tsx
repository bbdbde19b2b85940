import { signal } from '@preact/signals'
import type { ComponentType } from 'preact'
import { useErrorBoundary } from 'preact/hooks'
import { needsLogin } from '../api/caller.ts'
import { problemIn } from '../api/problem.ts'
import { currentBroker, HOME, isOffline } from '../api/connection.ts'
import { PREFIX } from '../api/prefix.ts'
import { isSocketDown } from '../api/streams.ts'
import { lastingDialog } from '../ui/dialog.tsx'
import { PageHead } from '../ui/layout.tsx'
import { ROOT } from '../ui/links.ts'
import { path, type ScreenProps } from '../ui/router.ts'
import { ProblemNote, Waiting } from '../ui/states.tsx'
import { LoginScreen } from './account.tsx'
import { Header } from './header.tsx'
import { SCREENS, type Screen } from './screens.ts'

const components = signal<ReadonlyMap<Screen, ComponentType<ScreenProps>>>(new Map())

const screenPath = () => path.value.slice(ROOT.length).replace(/\/$/, '')
const currentScreen = () => SCREENS.find((each) => each.path.test(screenPath()))

// Load the current screen's code, then all the others: they could not be loaded once the broker that served the page is down.
void load(currentScreen()).then(() => SCREENS.map(load))

export function App() {
  return (
    <>
      <Header />
      <main tabIndex={-1}>
        <ConnectionLine />
        <CurrentScreen key={path.value} />
      </main>
      {lastingDialog.value}
    </>
  )
}

function ConnectionLine() {
  return (
    <div class="connection" role="status">
      {isOffline.value ? (
        <p class="lost">No broker responds. The page shows its last data, and keeps trying.</p>
      ) : isSocketDown.value ? (
        <p class="lost">The WebSocket does not connect, so live data is old. A proxy must forward /v1/ws.</p>
      ) : (
        currentBroker.value !== HOME && (
          <p>
            Broker {HOME.id} does not respond. This page continues with broker {currentBroker.value.id}.
          </p>
        )
      )}
    </div>
  )
}

function CurrentScreen() {
  const [error] = useErrorBoundary() as [unknown, unknown]
  const screen = currentScreen()
  if (error !== undefined) return <ProblemNote problem={problemIn(error)} />
  const params = screen && paramsOf(screen)
  if (screen === undefined || params === undefined)
    return <PageHead title="There is no such page" lead={<a href={ROOT}>Go to the overview</a>} />
  if (needsLogin.value && screen.isStandalone !== true) return <LoginScreen />
  const Component = components.value.get(screen)
  return Component === undefined ? <Waiting /> : <Component params={params} />
}

/** Undefined if the path has a malformed escape. */
function paramsOf(screen: Screen): string[] | undefined {
  const [, ...parts] = screen.path.exec(screenPath())!
  try {
    return parts.map((part: string | undefined) => decodeURIComponent(part ?? ''))
  } catch {
    return undefined
  }
}

async function load(screen: Screen | undefined): Promise<void> {
  if (screen === undefined || components.peek().has(screen)) return
  const component = await screen.load().catch(() => NotLoaded)
  components.value = new Map([...components.peek(), [screen, component]])
}

function NotLoaded() {
  const { id, url } = currentBroker.value
  return (
    <PageHead
      title="This page could not be loaded"
      lead={
        <a href={url + path.value.slice(PREFIX.length)} target="_self">
          Load it from broker {id}
        </a>
      }
    />
  )
}
