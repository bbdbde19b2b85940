import { api, body } from '../api/client.ts'
import { useQuery } from '../api/hooks.ts'
import { Button } from '../ui/controls.tsx'
import { Icon } from '../ui/icon.tsx'
import {
  effectOf,
  grantWords,
  isKeyPattern,
  isPattern,
  matchesNoTopic,
  PURPOSES,
  takesKeys,
  takesTopics,
  type Permission,
  type Purpose,
} from './rights.ts'

export const NEW_PERMISSION: Permission = { purpose: 'produce', topics: '', groups: '' }

/** The names of the first 1,000 topics, and the same as `all` if there are no others. */
export function useTopicNames(everyMs?: number) {
  const load = (signal: AbortSignal) =>
    body(api.GET('/v1/topics', { params: { query: { limit: 1_000 } }, signal }))
  const { data } = useQuery('topics', load, everyMs)
  const names = data?.items.map(({ name }) => name)
  return { names, all: data?.nextPageToken === undefined ? names : undefined }
}

/** Grants in words. Given the names of all `topics`, it marks those that match none. */
export function Grants({
  grants,
  topics,
}: {
  grants: readonly string[]
  topics?: readonly string[] | undefined
}) {
  if (grants.length === 0) return <span class="faint">nothing</span>
  return (
    <span class="grants" title={grants.join(' ')}>
      {grantWords(grants).map(({ right, verb, patterns }) => (
        <span>
          {verb}
          {patterns.map((pattern) => (
            <>
              {' '}
              {topics && matchesNoTopic(`${right}:${pattern}`, topics) ? (
                <span class="unmatched">
                  <code>{pattern}</code> <span class="small attention">no such topic</span>
                </span>
              ) : (
                <code>{pattern}</code>
              )}
            </>
          ))}{' '}
        </span>
      ))}
    </span>
  )
}

interface GrantsEditorProps {
  permissions: readonly Permission[]
  onChange: (permissions: readonly Permission[]) => void
}

export function GrantsEditor({ permissions, onChange }: GrantsEditorProps) {
  const { names, all } = useTopicNames()
  return (
    <fieldset class="permissions">
      <legend>It may</legend>
      {permissions.map((permission, at) => {
        const { purpose } = permission
        const change = (part: Partial<Permission>) =>
          onChange(permissions.with(at, { ...permission, ...part }))
        const pattern = (field: 'topics' | 'groups' | 'keys', noun: string, isValid = isPattern) => (
          <input
            class="input mono"
            aria-label={`${noun} ${at + 1}`}
            placeholder={field === 'keys' ? 'any record key' : noun.toLowerCase()}
            list={field === 'topics' ? 'topic-names' : undefined}
            autocomplete="off"
            autocapitalize="off"
            spellcheck={false}
            aria-invalid={Boolean(permission[field]) && !isValid(permission[field]!)}
            value={permission[field] ?? ''}
            onInput={(event) => change({ [field]: event.currentTarget.value.trim() })}
          />
        )
        return (
          <div class="permission">
            <div>
              <select
                class="input"
                aria-label={`Right ${at + 1}`}
                value={purpose}
                onChange={(event) => change({ purpose: event.currentTarget.value as Purpose })}
              >
                {Object.entries(PURPOSES).map(([value, text]) => (
                  <option value={value}>{text}</option>
                ))}
              </select>
              {takesTopics(purpose) && pattern('topics', 'Topic')}
              {takesKeys(purpose) && pattern('keys', 'Record key', isKeyPattern)}
              {purpose === 'work' && <label>in group {pattern('groups', 'Group')}</label>}
            </div>
            {permissions.length > 1 && (
              <Button
                look="plain"
                aria-label={`Remove right ${at + 1}`}
                onClick={() => onChange(permissions.toSpliced(at, 1))}
              >
                <Icon name="close" size={14} />
              </Button>
            )}
            <p class={purpose === 'admin' ? 'small attention' : 'small faint'}>{effectOf(permission, all)}</p>
          </div>
        )
      })}
      <datalist id="topic-names">
        {names?.map((name) => (
          <option value={name} />
        ))}
      </datalist>
      <Button look="small" onClick={() => onChange([...permissions, { ...NEW_PERMISSION, purpose: 'read' }])}>
        <Icon name="plus" size={14} />
        Add a right
      </Button>
    </fieldset>
  )
}
