import { join } from 'node:path'
import { VERSION } from '../src/base/version.ts'
import { runProgram } from './programs.ts'

/** Packs the chart into `out`, and returns its path. A packaged chart is a plain archive, so this needs no Helm. */
export function buildHelmChart(out: string): string {
  const file = join(out, `synod-chart-${VERSION}.tgz`)
  runProgram('tar', ['-czf', file, '-C', 'packaging/helm', 'synod'])
  return file
}
