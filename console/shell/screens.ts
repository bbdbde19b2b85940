import type { ComponentType } from 'preact'
import type { ScreenProps } from '../ui/router.ts'

export interface Screen {
  /** Matches the path after /console/. */
  readonly path: RegExp
  readonly load: () => Promise<ComponentType<ScreenProps>>
  /** The screen needs no login. */
  readonly isStandalone?: true
}

const clusterScreens = () => import('./cluster-screens.ts')

export const SCREENS: readonly Screen[] = [
  { path: /^$/, load: async () => (await import('../overview/overview.tsx')).Overview },
  { path: /^topics$/, load: async () => (await clusterScreens()).TopicList },
  { path: /^topics\/([^/]+)$/, load: async () => (await clusterScreens()).Topic },
  {
    path: /^topics\/([^/]+)\/(\d+)$/,
    load: async () => (await clusterScreens()).Partition,
  },
  { path: /^groups$/, load: async () => (await clusterScreens()).GroupList },
  { path: /^groups\/([^/]+)\/([^/]+)$/, load: async () => (await clusterScreens()).Group },
  { path: /^brokers$/, load: async () => (await clusterScreens()).BrokerList },
  { path: /^brokers\/(\d+)$/, load: async () => (await clusterScreens()).Broker },
  { path: /^access(?:\/(issuers|audit))?$/, load: async () => (await clusterScreens()).Access },
  {
    path: /^login\/([^/]+)$/,
    isStandalone: true,
    load: async () => (await import('./login-return.tsx')).LoginReturn,
  },
  {
    path: /^learn(?:\/([1-9]))?$/,
    isStandalone: true,
    load: async () => (await import('../learn/learn.tsx')).Learn,
  },
]
