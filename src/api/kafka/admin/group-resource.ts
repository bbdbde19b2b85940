import { KAFKA_GROUP_SETTINGS, type KafkaGroupSetting } from '../../../services/groups/port/kafka-settings.ts'
import { visibleKafkaGroups } from '../../service/groups/kafka-admin.ts'
import { changeKafkaSettings, readKafkaSettings } from '../../service/groups/kafka-consumer-admin.ts'
import { CONFIG_SOURCE, type ConfigResource } from './config-resource.ts'
import { editConfigs } from './config-values.ts'

const SETTINGS = new Map(
  Object.entries<KafkaGroupSetting>(KAFKA_GROUP_SETTINGS).map(([name, setting]) => {
    const kind = { ...setting, type: setting.isNumber ? 'int' : 'string' } as const
    return [name, { kind, byDefault: setting.default }]
  }),
)

/** Group configs. They can be read and set for any group name, even before the group's first member joins. */
export const GROUP_RESOURCE: ConfigResource = {
  list: async ({ call }) => (await visibleKafkaGroups(call.caller, () => true)).map(({ name }) => name),

  async describe(group, { call }) {
    const values = new Map(Object.entries(await readKafkaSettings(call.caller, group)))
    return Array.from(SETTINGS, ([name, { kind, byDefault }]) => ({
      name,
      value: values.get(name) ?? byDefault,
      type: kind.type,
      configSource: values.has(name) ? CONFIG_SOURCE.group : CONFIG_SOURCE.default,
      documentation: kind.doc,
    }))
  },

  async alter(group, { edits, replacesAll, validateOnly }, { call: { caller } }) {
    const before = Object.keys(await readKafkaSettings(caller, group))
    const after = editConfigs(new Map(), edits, (name) => SETTINGS.get(name))
    // Write only the edited settings, so that concurrent changes to the others are preserved.
    const names = edits.map(({ name }) => name).concat(replacesAll ? before : [])
    await changeKafkaSettings(
      caller,
      group,
      Object.fromEntries(names.map((name) => [name, after.get(name) ?? null])),
      validateOnly,
    )
  },
}
