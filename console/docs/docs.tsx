/** Adds the console's header, copy buttons and "Try it" to pages that the build has rendered. They are readable without it. */
import { effect } from '@preact/signals'
import { render } from 'preact'
import { useState } from 'preact/hooks'
import { Header } from '../shell/header.tsx'
import { Button, CopyButton } from '../ui/controls.tsx'
import { language } from '../ui/preferences.ts'
import type { Trial, TryIt } from './try-it.tsx'

/** A heading counts as reached when it is this close to the top of the window. */
const REACHED_PX = 140

const all = <Found extends HTMLElement>(selector: string) => [...document.querySelectorAll<Found>(selector)]

for (const header of all('body > #header')) {
  header.replaceChildren()
  render(<Header />, header)
}

for (const block of all('.code')) {
  const text = block.textContent
  render(<CopyButton text={text} look="small plain" />, block.appendChild(document.createElement('span')))
}

for (const tab of all<HTMLInputElement>('.snippets input')) {
  tab.addEventListener('change', () => (language.value = tab.value))
  effect(() => void (tab.checked ||= tab.value === language.value))
}

for (const place of all('[data-trial]'))
  render(<TryItButton trial={JSON.parse(place.dataset['trial'] ?? '') as Trial} />, place)

// Scroll the sidebar to the current page's link. scrollIntoView would also scroll the page, and move where the Tab key starts.
for (const link of all('nav#sidebar [aria-current]')) {
  const sidebar = link.closest('nav')!
  if (link.offsetTop > sidebar.clientHeight - 80)
    sidebar.scrollTop = link.offsetTop - sidebar.clientHeight / 2
}

addEventListener('scroll', markCurrentHeading, { passive: true })
markCurrentHeading()

function markCurrentHeading(): void {
  const links = all<HTMLAnchorElement>('.contents a')
  const current = links.findLast(({ hash }) => {
    const heading = document.getElementById(decodeURIComponent(hash.slice(1)))
    return heading !== null && heading.getBoundingClientRect().top < REACHED_PX
  })
  for (const link of links) link.ariaCurrent = link === current ? 'location' : null
}

function TryItButton({ trial }: { trial: Trial }) {
  const [loaded, setLoaded] = useState<{ TryIt: typeof TryIt } | undefined>(undefined)
  return (
    <>
      <Button look="primary" onClick={() => void import('./try-it.tsx').then(setLoaded)}>
        Try it
      </Button>
      {loaded && <loaded.TryIt {...trial} onClose={() => setLoaded(undefined)} />}
    </>
  )
}
