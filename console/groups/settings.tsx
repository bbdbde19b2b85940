import { isWebhookGroup } from '../../src/services/groups/port/name.ts'
import { defaultGroupConfig, groupSettings } from '../../src/services/groups/port/settings.ts'
import { WEBHOOK_GROUP_CONFIG } from '../../src/services/webhooks/port/webhooks.ts'
import { Button } from '../ui/controls.tsx'
import { Section } from '../ui/layout.tsx'
import { topicLink } from '../ui/links.ts'
import { Row, SettingRow, SettingsTable } from '../ui/settings/table.tsx'
import type { ChangeProps } from './changes.tsx'
import { addressOf } from './use-group.ts'

const MODES = {
  ordered: 'Each partition goes to one worker at a time, in order. A failing record holds up its partition.',
  queue: 'Each record goes to any one worker. A failing record is retried later, while the others continue.',
}

const KAFKA_MODE = 'Each partition goes to one consumer. Kafka’s consumers ignore the settings below.'

/** The settings of a group. `isDeletable` is false for a webhook's group, which is deleted together with the webhook. */
export function Settings({ group, onChange, isDeletable }: ChangeProps & { isDeletable: boolean }) {
  const { mode, config, topic } = group
  const needs = addressOf(group).manage
  const isWebhook = isWebhookGroup(group.name)
  const defaults = { ...defaultGroupConfig(mode), ...(isWebhook && WEBHOOK_GROUP_CONFIG) }
  return (
    <>
      <SettingsTable title="Settings">
        <Row
          name="mode"
          doc={group.kafka ? KAFKA_MODE : MODES[mode]}
          value={mode}
          byDefault={isWebhook ? mode : 'ordered'}
        />
        {groupSettings.names
          .filter((name) => mode === 'queue' || (name !== 'order' && name !== 'concurrencyPerKey'))
          .map((name) => (
            <SettingRow
              name={name}
              value={config[name]}
              byDefault={defaults[name]}
              needs={needs}
              onChange={() => onChange({ kind: 'set', name })}
            />
          ))}
      </SettingsTable>
      {isDeletable && (
        <Section title="Delete this group">
          <div class="row">
            <p class="grow muted">
              The topic <a href={topicLink(topic)}>{topic}</a> keeps its records.
            </p>
            <Button look="danger" needs={needs} onClick={() => onChange({ kind: 'delete' })}>
              Delete group
            </Button>
          </div>
        </Section>
      )}
    </>
  )
}
