import type { ComponentType } from 'preact'
import type { ScreenProps } from '../ui/router.ts'

export interface Screen {
  /** Matches the path after /console/. */
  readonly path: RegExp
  readonly load: () => Promise<ComponentType<ScreenProps>>
  /** The screen needs neither a login nor a broker. */
  readonly isStandalone?: true
}

export const SCREENS: readonly Screen[] = [
  { path: /^$/, load: async () => (await import('../overview/overview.tsx')).Overview },

  { path: /^topics$/, load: async () => (await import('../topics/screens.ts')).TopicList },
  { path: /^topics\/([^/]+)$/, load: async () => (await import('../topics/screens.ts')).Topic },

  {
    path: /^topics\/([^/]+)\/(\d+)$/,
    load: async () => (await import('../partition/partition.tsx')).Partition,
  },

  { path: /^groups$/, load: async () => (await import('../groups/screens.ts')).GroupList },
  { path: /^groups\/([^/]+)\/([^/]+)$/, load: async () => (await import('../groups/screens.ts')).Group },
  { path: /^brokers$/, load: async () => (await import('../brokers/screens.ts')).BrokerList },
  { path: /^brokers\/(\d+)$/, load: async () => (await import('../brokers/screens.ts')).Broker },

  {
    path: /^learn(?:\/([1-9]))?$/,
    isStandalone: true,
    load: async () => (await import('../learn/learn.tsx')).Learn,
  },
]
