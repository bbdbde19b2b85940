import { Button } from '../ui/controls.tsx'
import { Dialog } from '../ui/dialog.tsx'
import { singleKeys, timeZone, toggleTheme, toggleTimeZone } from '../ui/preferences.ts'
import { go } from '../ui/router.ts'
import { activeShortcuts, addShortcut } from '../ui/shortcuts.ts'
import { SECTIONS } from './sections.ts'

export function addGlobalShortcuts(): void {
  for (const { key, name, href } of SECTIONS)
    addShortcut({ keys: `g ${key}`, label: `Go to ${name}`, run: () => go(href) })
  addShortcut({ keys: 't', label: 'Light or dark', run: toggleTheme })
  addShortcut({ keys: 'u', label: 'Local time or UTC', run: toggleTimeZone })
  addShortcut({ keys: 'j', label: 'Next row', run: () => focusRow(1) })
  addShortcut({ keys: 'k', label: 'Previous row', run: () => focusRow(-1) })
  // The arrow keys scroll the page, unless a row has the focus.
  const isOnRow = (): boolean => document.activeElement?.matches('.row-link') === true
  addShortcut({ keys: 'ArrowDown', label: '', run: () => isOnRow() && focusRow(1) })
  addShortcut({ keys: 'ArrowUp', label: '', run: () => isOnRow() && focusRow(-1) })
}

function focusRow(step: number): void {
  const rows = [...document.querySelectorAll<HTMLElement>('.row-link')]
  rows[Math.max(0, rows.findIndex((row) => row === document.activeElement) + step)]?.focus()
}

export function KeyboardHelp({ onClose }: { onClose: () => void }) {
  return (
    <Dialog label="Keyboard shortcuts" onClose={onClose}>
      <div class="stack">
        <h2>Keyboard shortcuts</h2>
        <dl class="shortcuts">
          {activeShortcuts()
            .filter(({ label }) => label !== '')
            .map(({ keys, label }) => (
              <div>
                <dt class="muted">{label}</dt>
                <dd>
                  {keys.split(' ').map((key) => (
                    <>
                      {' '}
                      <kbd>{key}</kbd>
                    </>
                  ))}
                </dd>
              </div>
            ))}
        </dl>
        <label class="row">
          <input
            type="checkbox"
            checked={singleKeys.value === 'on'}
            onChange={(event) => (singleKeys.value = event.currentTarget.checked ? 'on' : 'off')}
          />
          Use these shortcuts
        </label>
        <label class="row">
          <input type="checkbox" checked={timeZone.value === 'UTC'} onChange={toggleTimeZone} />
          Show times in UTC
        </label>
        <div>
          <Button onClick={onClose}>Close</Button>
        </div>
      </div>
    </Dialog>
  )
}
