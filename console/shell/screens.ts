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

  { path: /^topics$/, load: async () => (await import('../topics/topic-list.tsx')).TopicList },
  { path: /^topics\/([^/]+)$/, load: async () => (await import('../topics/topic.tsx')).Topic },

  {
    path: /^topics\/([^/]+)\/(\d+)$/,
    load: async () => (await import('../partition/partition.tsx')).Partition,
  },

  // { path: /^groups$/ }, { path: /^groups\/([^/]+)\/([^/]+)$/ }, { path: /^brokers$/ }, { path: /^brokers\/(\d+)$/ }

  {
    path: /^learn(?:\/([1-9]))?$/,
    isStandalone: true,
    load: async () => (await import('../learn/learn.tsx')).Learn,
  },
]
