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

/** The overview is part of the first page. The other screens load after it. */
export const SCREENS: readonly Screen[] = [
  { path: /^$/, load: () => Promise.resolve(Overview) },
  { path: /^topics$/, load: async () => (await import('../topics/topic-list.tsx')).TopicList },
  { path: /^topics\/([^/]+)$/, load: async () => (await import('../topics/topic.tsx')).Topic },
  {
    path: /^topics\/([^/]+)\/(\d+)$/,
    load: async () => (await import('../partition/partition.tsx')).Partition,
  },
  { path: /^transactions$/, load: async () => (await import('../topics/transactions.tsx')).Transactions },
  { path: /^groups$/, load: async () => (await import('../groups/group-list.tsx')).GroupList },
  { path: /^groups\/([^/]+)\/([^/]+)$/, load: async () => (await import('../groups/group.tsx')).Group },
  { path: /^brokers$/, load: async () => (await import('../brokers/broker-list.tsx')).BrokerList },
  { path: /^brokers\/(\d+)$/, load: async () => (await import('../brokers/broker.tsx')).Broker },
  { path: /^access(?:\/(issuers|audit))?$/, load: async () => (await import('../access/access.tsx')).Access },
  {
    path: /^login\/([^/]+)$/,
    isStandalone: true,
    load: () => Promise.resolve(LoginReturn),
  },
  {
    path: /^learn(?:\/([1-9]))?$/,
    isStandalone: true,
    load: async () => (await import('../learn/learn.tsx')).Learn,
  },
]
