import { useEffect, useState } from 'preact/hooks'
import { Button } from '../ui/controls.tsx'
import { Icon } from '../ui/icon.tsx'
import { ROOT } from '../ui/links.ts'
import { toggleTheme } from '../ui/preferences.ts'
import { path } from '../ui/router.ts'
import { useShortcut } from '../ui/shortcuts.ts'
import { Account } from './account.tsx'
import { ClusterName } from './cluster-name.tsx'
import { Finder } from './finder.tsx'
import { addGlobalShortcuts, KeyboardHelp } from './keyboard.tsx'
import { sectionOf, SECTIONS } from './sections.ts'

export function Header() {
  const [dialog, setDialog] = useState<'finder' | 'keys' | undefined>(undefined)
  const close = (): void => setDialog(undefined)
  useShortcut('/', 'Search', () => setDialog('finder'))
  useShortcut('?', 'Show this list', () => setDialog('keys'))
  useEffect(addGlobalShortcuts, [])
  return (
    <header class="top">
      <button class="button skip-link" onClick={() => document.querySelector('main')?.focus()}>
        Skip to the content
      </button>
      <a class="logo" href={ROOT} aria-label="Synod">
        <Logo />
        <span class="roomy-only">Synod</span>
      </a>
      <ClusterName />
      <nav aria-label="Main">
        {SECTIONS.map((section) => (
          <a href={section.href} aria-current={section === sectionOf(path.value) ? 'page' : undefined}>
            <span class="phone-only">
              <Icon name={section.icon} size={20} />
            </span>
            <span class="tight-only">{section.short}</span>
            <span class="roomy-only">{section.name}</span>
          </a>
        ))}
      </nav>
      <Button look="find" aria-label="Search" onClick={() => setDialog('finder')}>
        <Icon name="search" />
        <span>Search</span>
        <kbd>/</kbd>
      </Button>
      <Button look="plain" aria-label="Keyboard shortcuts and time zone" onClick={() => setDialog('keys')}>
        <Icon name="keyboard" />
      </Button>
      <Button look="plain" aria-label="Switch between light and dark" onClick={toggleTheme}>
        <Icon name="sun" />
      </Button>
      <Account />
      {dialog === 'finder' && <Finder onClose={close} />}
      {dialog === 'keys' && <KeyboardHelp onClose={close} />}
    </header>
  )
}

/** The logo shows a majority: two brokers agree, and the third has not heard yet. */
function Logo() {
  return (
    <svg width="22" height="22" viewBox="0 0 22 22" aria-hidden="true">
      <circle cx="11" cy="4.4" r="3.4" fill="var(--broker-1)" />
      <circle cx="4.6" cy="16.4" r="3.4" fill="var(--broker-2)" />
      <circle cx="17.4" cy="16.4" r="3.4" fill="none" stroke="var(--broker-3)" stroke-width="1.8" />
      <path d="M9.3 7.6 6.4 13" stroke="var(--ink)" stroke-width="1.6" stroke-linecap="round" />
    </svg>
  )
}
