import { KAFKA_GROUP_LIMITS, type KafkaProtocol } from './kafka.ts'
import { GROUP_SETTINGS } from './settings.ts'

export interface KafkaGroupSetting {
  readonly default: string
  readonly doc: string
  /** The allowed values, in words. */
  readonly allowed: string
  readonly isNumber: boolean
  accepts(value: string): boolean
}

/** Matches `by_duration:` followed by an ISO 8601 duration, in the subset that Java's `Duration` supports. */
const BY_DURATION =
  /^by_duration:P(?!$)(?:(\d{1,5})D)?(?:T(?!$)(?:(\d{1,6})H)?(?:(\d{1,8})M)?(?:(\d{1,9}(?:\.\d{1,9})?)S)?)?$/
const UNITS_MS = [86_400_000, 3_600_000, 60_000, 1_000]

function whole(fallback: number, { min, max }: { min: number; max: number }, doc: string): KafkaGroupSetting {
  const accepts = (value: string) => /^\d{1,10}$/.test(value) && Number(value) >= min && Number(value) <= max
  return {
    default: String(fallback),
    doc,
    allowed: `a number from ${min} to ${max}`,
    isNumber: true,
    accepts,
  }
}

const SESSION = whole(
  45_000,
  { min: KAFKA_GROUP_LIMITS.sessionMsMin, max: KAFKA_GROUP_LIMITS.sessionMsMax },
  'How long a silent member stays in the group.',
)
const HEARTBEAT = whole(
  5_000,
  { min: 100, max: 60_000 },
  'The time between heartbeats. At most a third of a session counts.',
)

/** The settings of a Kafka group, which apply to all its topics. Replicas use this table, so a change needs a new feature level. */
export const KAFKA_GROUP_SETTINGS = {
  'consumer.heartbeat.interval.ms': HEARTBEAT,
  'consumer.session.timeout.ms': SESSION,
  'share.auto.offset.reset': {
    default: 'latest',
    doc: 'Where the group begins in a topic that is new to it.',
    allowed: 'earliest, latest, or an age such as by_duration:PT1H',
    isNumber: false,
    accepts: (value) => value === 'earliest' || value === 'latest' || BY_DURATION.test(value),
  },
  'share.delivery.count.limit': whole(5, GROUP_SETTINGS.maxAttempts, GROUP_SETTINGS.maxAttempts.doc),
  'share.heartbeat.interval.ms': HEARTBEAT,
  'share.isolation.level': {
    default: 'read_committed',
    doc: 'A queue never delivers the records of open or aborted transactions.',
    allowed: 'read_committed',
    isNumber: false,
    accepts: (value) => value === 'read_committed',
  },
  'share.record.lock.duration.ms': whole(
    GROUP_SETTINGS.leaseMs.default,
    GROUP_SETTINGS.leaseMs,
    'How long a consumer holds a record.',
  ),
  'share.session.timeout.ms': SESSION,
} as const satisfies Record<string, KafkaGroupSetting>

type SettingName = keyof typeof KAFKA_GROUP_SETTINGS

/** Only the settings that were set. */
export type KafkaGroupSettings = Readonly<Partial<Record<SettingName, string>>>

/** Undefined if the setting may have this value. Null stands for its default. */
export function kafkaSettingProblem(name: string, value: unknown): string | undefined {
  if (!Object.hasOwn(KAFKA_GROUP_SETTINGS, name))
    return `A group has no setting '${name.slice(0, 100)}'. It has: ${Object.keys(KAFKA_GROUP_SETTINGS).join(', ')}.`
  const setting: KafkaGroupSetting = KAFKA_GROUP_SETTINGS[name as SettingName]
  const isValid = value === null || (typeof value === 'string' && setting.accepts(value))
  return isValid ? undefined : `${name} must be ${setting.allowed}.`
}

function valueOf(settings: KafkaGroupSettings, name: SettingName): string {
  return settings[name] ?? KAFKA_GROUP_SETTINGS[name].default
}

export function consumerTimes(settings: KafkaGroupSettings, protocol: Exclude<KafkaProtocol, 'classic'>) {
  const sessionMs = Number(valueOf(settings, `${protocol}.session.timeout.ms`))
  const wantedMs = Number(valueOf(settings, `${protocol}.heartbeat.interval.ms`))
  return { sessionMs, heartbeatMs: Math.min(wantedMs, Math.floor(sessionMs / 3)) }
}

/** The settings of a share group's queues. */
export function shareQueueConfig(settings: KafkaGroupSettings) {
  return {
    leaseMs: Number(valueOf(settings, 'share.record.lock.duration.ms')),
    maxAttempts: Number(valueOf(settings, 'share.delivery.count.limit')),
  }
}

/** Where a share group's new queue begins, as a value of the API's `from` parameter: `earliest`, `latest` or a time. */
export function shareQueueStart(settings: KafkaGroupSettings, wallMs: number): string {
  const reset = valueOf(settings, 'share.auto.offset.reset')
  const parts = BY_DURATION.exec(reset)
  if (parts === null) return reset
  const ageMs = UNITS_MS.reduce((sum, unitMs, index) => sum + unitMs * Number(parts[index + 1] ?? 0), 0)
  return new Date(Math.max(0, wallMs - ageMs)).toISOString()
}
