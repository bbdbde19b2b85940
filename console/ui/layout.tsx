import type { ComponentChildren } from 'preact'
import { useEffect } from 'preact/hooks'
import { clusterName } from '../api/cluster-name.ts'

interface PageHeadProps {
  title: string
  /** The breadcrumbs: links to the parent screens. */
  trail?: readonly (readonly [text: string, href: string])[]
  /** One or two sentences on the current state. */
  lead?: ComponentChildren
  /** Figures or buttons. */
  children?: ComponentChildren
}

export function PageHead({ title, trail = [], lead, children }: PageHeadProps) {
  // The cluster's name comes first, because a narrow browser tab shows only the first word.
  const tabTitle = [clusterName.value, title, ...trail.map(([text]) => text).reverse(), 'Synod'].join(' · ')
  useEffect(() => void (document.title = tabTitle), [tabTitle])
  return (
    <div class="page-head">
      <div>
        <h1>
          {trail.map(([text, href]) => (
            <span class="faint">
              <a href={href}>{text}</a> /{' '}
            </span>
          ))}
          {title}
        </h1>
        {lead && <p class="lead">{lead}</p>}
      </div>
      {children}
    </div>
  )
}

export function Figures({
  items,
}: {
  items: readonly (readonly [value: ComponentChildren, label: string])[]
}) {
  return (
    <dl class="figures">
      {items.map(([value, label]) => (
        <div>
          <dt>{label}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  )
}

export function Section({
  title,
  aside,
  children,
}: {
  title: string
  aside?: ComponentChildren
  children: ComponentChildren
}) {
  return (
    <section>
      <div class="section-head">
        <h2>{title}</h2>
        {aside && <div class="row small faint">{aside}</div>}
      </div>
      {children}
    </section>
  )
}
