import { readFileSync } from 'node:fs'
import { parse } from 'yaml'

export const ALERTS_FILE = 'packaging/monitoring/alerts.yaml'

interface AlertRule {
  readonly alert: string
  readonly expr: string
  readonly annotations: { readonly summary?: string; readonly runbook?: string }
}

export function alertRules(): readonly AlertRule[] {
  const { groups } = parse(readFileSync(ALERTS_FILE, 'utf8')) as { groups: { rules: AlertRule[] }[] }
  return groups.flatMap(({ rules }) => rules)
}

export function dashboardQueries(): readonly { readonly title: string; readonly expr: string }[] {
  const { panels } = JSON.parse(readFileSync('packaging/monitoring/dashboard.json', 'utf8')) as {
    panels: { title: string; targets: { expr: string }[] }[]
  }
  return panels.flatMap(({ title, targets }) => targets.map(({ expr }) => ({ title, expr })))
}
