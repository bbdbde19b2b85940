import { useState } from 'preact/hooks'
import { plural } from '../../src/base/display/words.ts'
import { api, body } from '../api/client.ts'
import { curlFor } from '../api/curl.ts'
import { useQuery } from '../api/hooks.ts'
import { OperationTable, useOperations } from '../brokers/operations.tsx'
import { Button, Field } from '../ui/controls.tsx'
import { Confirm } from '../ui/dialog.tsx'
import { Section } from '../ui/layout.tsx'
import { docsLink } from '../ui/links.ts'
import { Loaded } from '../ui/states.tsx'

const REFRESH_MS = 2_000

/** Starts an erasure, and shows the topic's recent ones. */
export function Erasures({ topic }: { topic: string }) {
  const [isOpen, setOpen] = useState(false)
  const [startedId, setStartedId] = useState<string>()
  const all = useOperations()
  // Without the grant `observe`, the user can follow only the erasure whose id is known.
  const started = useQuery(
    all.data ? undefined : startedId,
    async (signal) => [
      await body(
        api.GET('/v1/operations/{operation}', { params: { path: { operation: startedId! } }, signal }),
      ),
    ],
    REFRESH_MS,
  )
  const query = all.data ? all : started
  const own = query.data?.filter((each) => each.kind === 'erase' && each.topic === topic) ?? []
  const onClose = (): void => {
    setOpen(false)
    query.reload()
  }
  return (
    <Section title="Erase keys">
      <div class="row">
        <p class="grow muted">
          An erasure removes all records with certain keys from every disk and the archive, such as{' '}
          <a href={docsLink('personal-data')}>those of one person</a>.
        </p>
        <Button look="danger" needs={['manage', { topic }]} onClick={() => setOpen(true)}>
          Erase keys
        </Button>
      </div>
      {own.length > 0 && (
        <Loaded query={query}>{() => <OperationTable operations={own} onChanged={onClose} />}</Loaded>
      )}
      {isOpen && <Erase topic={topic} onStarted={setStartedId} onClose={onClose} />}
    </Section>
  )
}

function Erase({
  topic,
  onStarted,
  onClose,
}: {
  topic: string
  onStarted: (id: string) => void
  onClose: () => void
}) {
  const [text, setText] = useState('')
  const keys = [...new Set(text.split('\n'))].filter(Boolean)
  return (
    <Confirm
      title={`Erase keys of ${topic}`}
      verb="Erase"
      name={topic}
      command={keys.length > 0 ? curlFor(`POST /v1/topics/${topic}/erase`, { keys }) : undefined}
      isInvalid={keys.length === 0}
      act={() =>
        body(api.POST('/v1/topics/{topic}/erase', { params: { path: { topic } }, body: { keys } })).then(
          ({ id }) => onStarted(id),
        )
      }
      onClose={onClose}
    >
      <Field label="Keys" hint="One per line. Case and spaces matter.">
        <textarea
          class="input mono"
          rows={3}
          autofocus
          autocapitalize="off"
          spellcheck={false}
          value={text}
          onInput={(event) => setText(event.currentTarget.value)}
        />
      </Field>
      <div class="note trouble">
        <b>
          This deletes every record with{' '}
          {keys.length === 1
            ? 'this key'
            : keys.length === 0
              ? 'these keys'
              : `these ${plural(keys.length, 'key')}`}
          .
        </b>
        <p>It cannot be undone. Records that are produced later stay, and so do copies in other topics.</p>
      </div>
    </Confirm>
  )
}
