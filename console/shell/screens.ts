import type { ComponentType } from 'preact'
import { Overview } from '../overview/overview.tsx'
import type { ScreenProps } from '../ui/router.ts'
import { LoginReturn } from './login-return.tsx'

export interface Screen {
  /** Matches the path after /console/. */
  readonly path: RegExp
  readonly load: () => Promise<ComponentType<ScreenProps>>
  /** The screen needs no login. */
  readonly isStandalone?: true
}

// Loads most screens lazily. The overview is in the main bundle: its own chunk would split the shared code into many small files.
const clusterScreens = () => import('./cluster-screens.ts')

export const SCREENS: readonly Screen[] = [
  { path: /^$/, load: () => Promise.resolve(Overview) },
  { path: /^topics$/, load: async () => (await clusterScreens()).TopicList },
  { path: /^topics\/([^/]+)$/, load: async () => (await clusterScreens()).Topic },
  {
    path: /^topics\/([^/]+)\/(\d+)$/,
    load: async () => (await clusterScreens()).Partition,
  },
  { path: /^transactions$/, load: async () => (await clusterScreens()).Transactions },
  { path: /^groups$/, load: async () => (await clusterScreens()).GroupList },
  { path: /^groups\/([^/]+)\/([^/]+)$/, load: async () => (await clusterScreens()).Group },
  { path: /^brokers$/, load: async () => (await clusterScreens()).BrokerList },
  { path: /^brokers\/(\d+)$/, load: async () => (await clusterScreens()).Broker },
  { path: /^access(?:\/(issuers|audit))?$/, load: async () => (await clusterScreens()).Access },
  {
    path: /^login\/([^/]+)$/,
    isStandalone: true,
    load: () => Promise.resolve(LoginReturn),
  },
  {
    path: /^learn(?:\/([1-9]))?$/,
    isStandalone: true,
    load: async () => (await import('./learn-screen.ts')).Learn,
  },
]
