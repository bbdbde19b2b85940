// `synod group redrive` remembers its progress in a group of the dead-letter topic. These are the rules for that group.
interface GroupName {
  readonly topic: string
  readonly name: string
}

const NAME_CHARS_MAX = 249
const PLAIN = /^redrive\.(.+)\.([^.]+)$/
const HASHED = /^redrive\..+-[\da-f]{8}$/

export function progressName({ topic, name }: GroupName): string {
  const plain = `redrive.${topic}.${name}`
  // With a dot in its name, two different groups could otherwise share one.
  if (plain.length <= NAME_CHARS_MAX && !name.includes('.')) return plain
  // FNV-1a, which also runs in a browser.
  let hash = 0x811c9dc5
  for (const character of `${topic}/${name}`) hash = Math.imul(hash ^ character.charCodeAt(0), 0x01000193)
  return `${plain.slice(0, NAME_CHARS_MAX - 9)}-${(hash >>> 0).toString(16).padStart(8, '0')}`
}

export function redriveCommand({ topic, name }: GroupName): string {
  return `synod group redrive ${topic} ${name}`
}

/** The command that moves a progress group on. Undefined for any other group. */
export function progressCommand(group: GroupName & { readonly mode: string }): string | undefined {
  // A name with a hash does not tell whose it is.
  const [, topic, name] = HASHED.test(group.name) ? ['', 'TOPIC', 'GROUP'] : (PLAIN.exec(group.name) ?? [])
  if (topic === undefined || name === undefined || group.mode !== 'ordered') return undefined
  return `${redriveCommand({ topic, name })} --from ${group.topic}`
}

/** `count` is the lag of the progress group, or without one the number of records in the dead-letter topic. */
export function unredrivenText(count: number): string {
  if (count === 0) return 'No dead letter awaits a redrive.'
  const records = count === 1 ? '1 record there has' : `${count.toLocaleString('en')} records there have`
  return `${records} not been redriven, counting those of any other group that shares the topic.`
}
