import { useState } from 'preact/hooks'
import { AUDIT_TOPIC } from '../../src/base/topic.ts'
import { caller, isLoggedIn, may } from '../api/caller.ts'
import { clusterNowMs } from '../ui/clock.ts'
import { Button } from '../ui/controls.tsx'
import { Icon } from '../ui/icon.tsx'
import { PageHead } from '../ui/layout.tsx'
import { docsLink, ROOT } from '../ui/links.ts'
import type { ScreenProps } from '../ui/router.ts'
import { Empty, Waiting } from '../ui/states.tsx'
import { AuditLog } from './audit-log.tsx'
import { CreateKey } from './create-key.tsx'
import { Grants } from './grants.tsx'
import { Issuers } from './issuers.tsx'
import { Keys, useKeys } from './keys.tsx'
import { keysText } from './sentences.ts'

const TABS = [
  ['', 'API keys'],
  ['issuers', 'Issuers'],
  ['audit', 'Audit log'],
] as const

export function Access({ params: [tab = ''] }: ScreenProps) {
  const [isCreating, setCreating] = useState(false)
  const user = caller.value
  const isOpen = user?.isOpen === true
  const isAdmin = may('admin') && !isOpen
  const keys = useKeys(isAdmin)
  if (user === undefined) return <Waiting />
  const create = (
    <Button look="primary" needs={['admin']} onClick={() => setCreating(true)}>
      <Icon name="plus" size={14} />
      {isOpen ? 'Create the first API key' : 'Create API key'}
    </Button>
  )
  const onClose = (): void => {
    setCreating(false)
    keys.reload()
  }
  const lead = isAdmin ? (
    keys.data ? (
      keysText(keys.data, clusterNowMs())
    ) : (
      <br />
    )
  ) : (
    <>
      {isLoggedIn.value ? `As ${user.name}, you` : 'Without a login, you'} may <Grants grants={user.grants} />
    </>
  )
  return (
    <>
      <PageHead title="Access" lead={!isOpen && lead}>
        {!isOpen && create}
      </PageHead>
      {isOpen ? (
        <Empty title="This cluster asks for no API key">
          <p class="muted">
            Every client that reaches this broker may read, change and delete everything. The first API key
            ends that, and starts the audit log. <a href={docsLink('access')}>How access control works</a>
          </p>
          {create}
        </Empty>
      ) : (
        <>
          <nav class="tabs" aria-label="Views of access">
            {TABS.map(([id, title]) => (
              <a href={`${ROOT}access${id && `/${id}`}`} aria-current={id === tab ? 'page' : undefined}>
                {title}
              </a>
            ))}
          </nav>
          {/* Check the user's rights first. Polling without them would fill the audit log with refusals. */}
          {tab === 'audit' ? (
            may('read', { topic: AUDIT_TOPIC }) ? (
              <AuditLog />
            ) : (
              <NoRight what="the audit log" grant={`admin or read:${AUDIT_TOPIC}`} />
            )
          ) : !isAdmin ? (
            <NoRight what={tab || 'API keys'} grant="admin" />
          ) : tab === 'issuers' ? (
            <Issuers />
          ) : (
            <Keys query={keys} />
          )}
        </>
      )}
      {isCreating && <CreateKey names={keys.data?.map(({ name }) => name) ?? []} onClose={onClose} />}
    </>
  )
}

function NoRight({ what, grant }: { what: string; grant: string }) {
  return (
    <Empty title={`You may not see ${what}`}>
      <p class="muted">That needs the grant {grant}. Ask an administrator, or log in with another key.</p>
    </Empty>
  )
}
