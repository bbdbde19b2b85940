import { parseArgs } from 'node:util'
import { buildDebianPackage } from './debian-package.ts'
import { THIS_ARCHITECTURE } from './node-runtime.ts'
import { buildNpmPackage } from './npm-package.ts'
import { announce, emptyOutput, OUT } from './output.ts'
import { runCommand } from './programs.ts'

// `npm run package [-- --deb]` builds the npm tarball, and with --deb also the Debian package for this machine.
runCommand(() => {
  const { values } = parseArgs({ options: { deb: { type: 'boolean' } } })
  emptyOutput()
  const tarball = announce(buildNpmPackage(OUT))
  if (values.deb === true)
    announce(buildDebianPackage(tarball, OUT, { architecture: THIS_ARCHITECTURE, compression: 'xz' }))
})
