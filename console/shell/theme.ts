// This script blocks rendering, so that a page never flashes in the wrong theme.
try {
  document.documentElement.dataset['theme'] = localStorage.getItem('synod.theme') ?? 'system'
} catch {
  // Storage is blocked, so the system's theme applies.
}
