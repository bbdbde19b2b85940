import { useState } from 'preact/hooks'
import { CLUSTER_NAME, CLUSTER_NAME_HINT } from '../../src/base/ids.ts'
import { whyRefused } from '../api/caller.ts'
import { api, body } from '../api/client.ts'
import { clusterName, useNameUpdates } from '../api/cluster-name.ts'
import { curlFor } from '../api/curl.ts'
import { SERVED } from '../api/served.ts'
import { TextField } from '../ui/controls.tsx'
import { Confirm } from '../ui/dialog.tsx'

/** The name in the header. It leads to the dialog that changes it. */
export function ClusterName() {
  const [isOpen, setOpen] = useState(false)
  useNameUpdates()
  return (
    <>
      <button
        class="cluster-name"
        title={`The cluster ${clusterName.value}`}
        aria-label={`Cluster ${clusterName.value}`}
        onClick={() => setOpen(true)}
      >
        {clusterName.value}
      </button>
      {isOpen && <Rename onClose={() => setOpen(false)} />}
    </>
  )
}

function Rename({ onClose }: { onClose: () => void }) {
  const [name, setName] = useState('')
  const refusal = whyRefused('admin')
  const isName = CLUSTER_NAME.test(name)
  const rename = async (): Promise<void> => {
    clusterName.value = (await body(api.PATCH('/v1/cluster', { body: { name } }))).name
  }
  return (
    <Confirm
      title="Name this cluster"
      verb="Rename"
      command={refusal ? undefined : curlFor('PATCH /v1/cluster', { name: isName ? name : 'prod-eu' })}
      isInvalid={!isName}
      act={rename}
      onClose={onClose}
    >
      <p class="muted">
        Everyone sees the name in the header, in the browser’s tab and before each change. Programs use the id{' '}
        <code>{SERVED.cluster}</code>, which stays the same.
      </p>
      {refusal ? (
        <p class="note">You cannot rename it. {refusal}</p>
      ) : (
        <TextField
          label="New name"
          autofocus
          placeholder="prod-eu"
          mistake={name !== '' && !isName && CLUSTER_NAME_HINT}
          value={name}
          onChange={setName}
        />
      )}
    </Confirm>
  )
}
