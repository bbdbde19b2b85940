// What a kubelet makes of a pod's description: its variables and its volumes.
import { chmodSync, chownSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { tempDir } from '../../support/temp-dir.ts'
import { USER_ID } from './containers.ts'

export interface PodContainer {
  readonly image: string
  readonly command?: readonly string[]
  readonly args: readonly string[]
  readonly env: readonly {
    readonly name: string
    readonly value?: string
    readonly valueFrom?: {
      readonly fieldRef?: { readonly fieldPath: string }
      readonly configMapKeyRef?: { readonly name: string; readonly key: string }
    }
  }[]
  readonly ports: readonly { readonly name: string; readonly containerPort: number }[]
  readonly readinessProbe?: { readonly httpGet: { readonly path: string; readonly port: string } }
  readonly volumeMounts: readonly {
    readonly name: string
    readonly mountPath: string
    readonly readOnly?: boolean
  }[]
}

type Source = Record<
  string,
  { readonly name: string; readonly items: readonly { key: string; path: string }[] }
>

export interface Volume {
  readonly name: string
  readonly projected?: { readonly defaultMode: number; readonly sources: readonly Source[] }
  readonly persistentVolumeClaim?: { readonly claimName: string }
}

export interface PodSpec {
  readonly nodeName?: string
  readonly serviceAccountName: string
  readonly initContainers?: readonly PodContainer[]
  readonly containers: readonly PodContainer[]
  readonly volumes: readonly Volume[]
}

/** A ConfigMap or a Secret. */
export interface Data {
  readonly kind: string
  readonly metadata: { readonly name: string }
  readonly data: Readonly<Record<string, string>>
}

export const NAMESPACE = 'shop'

function dataOf(objects: readonly Data[], type: string, name: string): Data['data'] | undefined {
  return objects.find(
    ({ kind, metadata }) => kind.toLowerCase() === type.toLowerCase() && metadata.name === name,
  )?.data
}

/** Replaces each `$(NAME)`. */
export function expand(text: string, variables: Readonly<Record<string, string>>): string {
  return text.replaceAll(/\$\((\w+)\)/g, (whole, name: string) => variables[name] ?? whole)
}

export function variablesOf(
  { env }: PodContainer,
  pod: { readonly labels: Readonly<Record<string, string>>; readonly nodeName?: string | undefined },
  objects: readonly Data[],
): Record<string, string> {
  const variables: Record<string, string> = {}
  for (const { name, value = '', valueFrom: { fieldRef, configMapKeyRef: entry } = {} } of env) {
    const label = fieldRef?.fieldPath.split("'")[1]
    if (entry !== undefined) variables[name] = dataOf(objects, 'configMap', entry.name)?.[entry.key] ?? ''
    else if (label !== undefined) variables[name] = pod.labels[label] ?? ''
    else variables[name] = fieldRef?.fieldPath === 'spec.nodeName' ? pod.nodeName! : expand(value, variables)
  }
  return variables
}

/** A new folder with the volume's files. As with `fsGroup`, root owns it and the pod's user is in its group. */
export function volumeFolder(
  t: TestContext,
  { projected }: Volume,
  objects: readonly Data[],
  token = '',
): string {
  const folder = tempDir(t)
  chownSync(folder, 0, USER_ID)
  chmodSync(folder, 0o2770)
  const write = (path: string, text: string, encoding: BufferEncoding = 'utf8') =>
    writeFileSync(join(folder, path), text, { encoding, mode: projected?.defaultMode })
  for (const [type, { name, items }] of projected?.sources.flatMap((source) => Object.entries(source)) ??
    []) {
    if (type === 'serviceAccountToken') write('token', token)
    else if (type === 'downwardAPI') write('namespace', NAMESPACE)
    else
      for (const { key, path } of items)
        write(path, dataOf(objects, type, name)![key]!, type === 'secret' ? 'base64' : 'utf8')
  }
  return folder
}
