import { signal } from '@preact/signals'
import { useEffect } from 'preact/hooks'
import { whyRefused } from '../../api/caller.ts'
import type { Schemas } from '../../api/types.ts'
import { Button } from '../../ui/controls.tsx'
import { useShortcut } from '../../ui/shortcuts.ts'
import { EMPTY_DRAFT, type Draft } from './draft.ts'
import { exampleValue } from './example-value.ts'
import { ProduceDialog } from './produce-dialog.tsx'

const opened = signal<Draft | undefined>(undefined)

/** Incremented whenever the produce dialog closes, so that lists can reload. */
export const produceCount = signal(0)

export function openProduce(draft = EMPTY_DRAFT): void {
  opened.value = draft
}

/** The Produce button of a topic, with its shortcut and its dialog. */
export function Produce({ topic }: { topic: Schemas['Topic'] }) {
  const needs = ['produce', { topic: topic.name }] as const
  const close = (): void => {
    opened.value = undefined
    produceCount.value++
  }
  useShortcut('p', 'Produce a record', () => whyRefused(...needs) === undefined && openProduce())
  useEffect(() => close, [])
  return (
    <>
      <Button look="primary" needs={needs} onClick={() => openProduce()}>
        Produce <kbd aria-hidden="true">p</kbd>
      </Button>
      {opened.value && <ProduceDialog topic={topic} initial={filled(opened.value, topic)} onClose={close} />}
    </>
  )
}

/** An empty form starts with a value in the shape of the topic's schema. */
function filled(draft: Draft, { config: { schema } }: Schemas['Topic']): Draft {
  return draft === EMPTY_DRAFT && schema
    ? { ...draft, value: JSON.stringify(exampleValue(schema), null, 2) }
    : draft
}
