import { useState } from 'preact/hooks'
import { listText, plural } from '../../src/base/display/words.ts'
import { api, body } from '../api/client.ts'
import { curlFor } from '../api/curl.ts'
import { useQuery } from '../api/hooks.ts'
import type { Schemas } from '../api/types.ts'
import { Button } from '../ui/controls.tsx'
import { Confirm } from '../ui/dialog.tsx'
import { Section } from '../ui/layout.tsx'
import { docsLink } from '../ui/links.ts'
import { Empty, Loaded } from '../ui/states.tsx'
import { shortTimeText } from '../ui/time.ts'
import { Grants } from './grants.tsx'
import { EndingWork } from './owned-work.tsx'
import { behindText } from './sentences.ts'

type Issuer = Schemas['Issuer']

const REFRESH_MS = 10_000

export function Issuers() {
  const query = useQuery('issuers', (signal) => body(api.GET('/v1/issuers', { signal })), REFRESH_MS)
  const [doomed, setDoomed] = useState<string>()
  const [outcome, setOutcome] = useState<string>()
  const remove = async (issuer: string): Promise<void> => {
    const deleted = await body(api.DELETE('/v1/issuers/{issuer}', { params: { path: { issuer } } }))
    setOutcome(`The issuer ${issuer} is deleted. ${behindText(deleted, 'accepts its callers') ?? ''}`)
    query.reload()
  }
  const howTo = (
    <p class="muted">
      Add or change one with <code>synod issuer set</code>. <a href={docsLink('issuers')}>The manual</a> has
      an example for each common provider.
    </p>
  )
  return (
    <div class="stack issuers">
      {outcome && (
        <p class="note" role="status">
          {outcome}
        </p>
      )}
      <Loaded query={query}>
        {({ items }) =>
          items.length === 0 ? (
            <Empty title="No issuers">
              <p class="muted">
                With an issuer, people and services use the login or certificate that they already have.
              </p>
              {howTo}
            </Empty>
          ) : (
            <>
              {items.map((issuer) => (
                <OneIssuer issuer={issuer} onDelete={() => setDoomed(issuer.name)} />
              ))}
              {howTo}
            </>
          )
        }
      </Loaded>
      {doomed !== undefined && (
        <Confirm
          title={`Delete the issuer ${doomed}`}
          verb="Delete"
          name={doomed}
          command={curlFor(`DELETE /v1/issuers/${doomed}`)}
          act={() => remove(doomed)}
          onClose={() => setDoomed(undefined)}
        >
          <div class="note trouble">
            <b>All of its callers lose their access at once.</b>
            <p>That includes you, if you have logged in through it. Their connections end.</p>
          </div>
          <EndingWork owner={`issuer:${doomed}`} />
        </Confirm>
      )}
    </div>
  )
}

function OneIssuer({ issuer, onDelete }: { issuer: Issuer; onDelete: () => void }) {
  const { name, kind, audience, rules, blocked = [], issuedAfter, keyStatus } = issuer
  const remove = (
    <Button look="small" needs={['admin']} aria-label={`Delete ${name}`} onClick={onDelete}>
      Delete
    </Button>
  )
  return (
    <Section title={name} aside={remove}>
      <div class="stack">
        <p class="muted">
          {kind === 'jwt' ? (
            <>
              Accepts JWTs from <code>{issuer.issuer}</code> for <code>{[audience].flat().join(', ')}</code>.
            </>
          ) : (
            'Accepts client certificates.'
          )}{' '}
          {issuer.login && 'The console can log in there. '}
          {issuedAfter && `Rejects what was issued before ${shortTimeText(issuedAfter)}. `}
          {blocked.length > 0 &&
            `Blocks ${blocked.length > 5 ? plural(blocked.length, 'subject') : listText(blocked)}.`}
        </p>
        {keyStatus?.problem !== undefined && (
          <div class={keyStatus.count === 0 ? 'note trouble' : 'note attention'}>
            <b>
              This broker cannot fetch the issuer’s keys, and{' '}
              {keyStatus.count === 0 ? 'so rejects its callers' : 'uses those that it has'}.
            </b>
            <p>{keyStatus.problem}</p>
          </div>
        )}
        <table>
          <thead>
            <tr>
              <th>A caller whose</th>
              <th>May</th>
            </tr>
          </thead>
          <tbody>
            {rules.map(({ claim, value, grants = [], within }) => (
              <tr>
                <td>
                  <code>{claim}</code>{' '}
                  {value === undefined ? (
                    'has any value'
                  ) : (
                    <>
                      is <code>{value as string}</code>
                    </>
                  )}
                </td>
                <td>
                  {(grants.length > 0 || within === undefined) && <Grants grants={grants} />}
                  {within && (
                    <p>
                      what the claim lists, but at most <Grants grants={within} />
                    </p>
                  )}
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      </div>
    </Section>
  )
}
