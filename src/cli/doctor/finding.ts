/** The result of one check, with advice unless the check passed. */
export interface Finding {
  readonly about:
    'node' | 'settings' | 'folder' | 'disk' | 'ports' | 'clock' | 'access' | 'secrets' | 'cluster' | 'topics'
  readonly level: 'ok' | 'warning' | 'problem'
  readonly sentence: string
  readonly todo?: string
}

type About = Finding['about']

export function ok(about: About, sentence: string): Finding {
  return { about, level: 'ok', sentence }
}

/** Something works but is degraded or at risk. */
export function warning(about: About, sentence: string, todo: string): Finding {
  return { about, level: 'warning', sentence, todo }
}

/** Something does not work. */
export function problem(about: About, sentence: string, todo: string): Finding {
  return { about, level: 'problem', sentence, todo }
}
