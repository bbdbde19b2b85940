import assert from 'node:assert/strict'
import { cpSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { buildDebianPackage } from '../../../packaging/debian-package.ts'
import { THIS_ARCHITECTURE } from '../../../packaging/node-runtime.ts'
import { within } from '../../support/eventually.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { bootDebian, freshDebian } from './debian-machine.ts'
import { outputOf, PATIENCE_MS, start } from './processes.ts'
import { check, npmTarball } from './tools.ts'

check(
  'the .deb installs on Debian, runs under systemd, survives an upgrade and keeps the data when purged',
  async (t) => {
    const root = await freshDebian(t)
    const out = tempDir(t)
    const deb = buildDebianPackage(npmTarball(), out, {
      architecture: THIS_ARCHITECTURE,
      compression: 'none',
    })
    cpSync(deb, join(root, 'synod.deb'))
    const machine = await bootDebian(root, (command) => start(t, [...command, '--private-network']))
    const shell = (script: string): Promise<string> => outputOf(start(t, [...machine.shell, script]))
    const soon = (script: string): Promise<string> => within(PATIENCE_MS, () => shell(script))
    const property = async (name: string): Promise<string> =>
      (await shell(`systemctl show --value -p ${name} synod`)).trim()

    try {
      assert.match(await shell('apt-get install --yes /synod.deb'), /systemctl enable --now synod/)
      assert.equal(await property('ActiveState'), 'inactive')
      await shell('systemctl enable --now synod')
      await soon('curl --fail localhost:8080/readyz')
      const key = (
        await shell('synod api-key create ops --grant admin --config /etc/synod/broker.yaml')
      ).trim()
      const curl = `curl --fail -H 'Authorization: Bearer ${key}' localhost:8080/v1/topics/orders`
      await shell(`SYNOD_API_KEY=${key} synod topic create orders && ${curl}/records -d hello`)
      assert.equal(await shell(`curl -o /dev/null -w '%{http_code}' localhost:8080/v1/topics`), '401')

      const pid = await property('MainPID')
      assert.match(
        await shell(`stat -c %U /proc/${pid}; cat /proc/${pid}/status`),
        /^synod\n[^]*NoNewPrivs:\t1\nSeccomp:\t2/,
      )
      assert.match(await shell(`cat /proc/${pid}/cmdline`), /--disable-proto/)

      const settings = 'cat /etc/synod/secret /etc/synod/broker.yaml'
      const before = await shell(`echo 'logLevel: warn' >> /etc/synod/broker.yaml; ${settings}`)
      assert.match(await shell('dpkg --install /synod.deb'), /systemctl restart synod/)
      assert.deepEqual([await shell(settings), await property('MainPID')], [before, pid])
      await shell('systemctl stop synod')
      assert.equal(await property('Result'), 'success')
      await shell('systemctl start synod')
      assert.match(await soon(`${curl}/partitions/0/records/0`), /hello/)

      await shell('echo BACKUP_KEEP=1 > /etc/synod/backup.env && systemctl enable --now synod-backup.timer')
      await shell('systemctl start synod-backup && systemctl start synod-backup')
      assert.match(await shell('synod backup verify /var/lib/synod-backup --all'), /^\S+ is intact.*\n$/)

      await switchToStandby(shell)
      assert.match(await soon(`${curl}/partitions/0/records/0`), /hello/)
      await shell(`${curl}/records -d again`)

      await shell('apt-get purge --yes synod')
      assert.equal(await shell("find /etc -name '*standby*' ! -type d"), '')
      assert.equal(await property('ActiveState'), 'inactive')
      await shell(
        'test -f /var/lib/synod/store.json && test ! -e /etc/synod/secret && test ! -e /usr/lib/synod',
      )
    } finally {
      await machine.stop()
    }
  },
)

/** Makes a planned switch with the commands of the guide. The machine is first the source, and then, without its data, the standby. */
async function switchToStandby(shell: (script: string) => Promise<string>): Promise<void> {
  const guide = readFileSync('docs/guides/second-region.md', 'utf8')
  const [, definition, close, promote] = /^(switch\(\) \{[^]*?^\})\n(.*)\n(.*)/m.exec(guide)!
  const [source, follower] = ['synod-standby-source', 'synod-standby-follower']
  const prints = (script: string, pattern: RegExp) =>
    within(PATIENCE_MS, async () => assert.match(await shell(script), pattern))
  // A service that is going to restart is 'activating'.
  const staysDown = (unit: string, code: number) =>
    prints(`systemctl status ${unit} || true`, new RegExp(`Active: failed[^]*Main PID: .*status=${code}\\b`))
  const configure = (options: string) =>
    shell(
      `printf 'STANDBY_TARGET=/srv/standby\\nSTANDBY_OPTIONS=${options}\\n' | install -m 600 /dev/stdin /etc/synod/standby.env`,
    )

  await shell(`systemctl start ${follower}`)
  await staysDown(follower, 64)

  // The folder is still read-only for the service, which keeps trying.
  await configure('--url 127.0.0.1:8081,127.0.0.1:8080')
  await shell(`install -d /srv/standby; systemctl enable --now ${source}`)
  await prints(`systemctl status ${source} || true`, /auto-restart[^]*status=73/)
  await shell(`mkdir /etc/systemd/system/${source}.service.d
    printf '[Service]\\nReadWritePaths=/srv/standby\\n' > /etc/systemd/system/${source}.service.d/override.conf
    systemctl daemon-reload
    chown synod /srv/standby`)
  await prints(`journalctl --unit ${source}`, /Created the backup/)
  assert.match(await shell(`${definition}\nexec 2>&1\n${close}`), /The topics are closed/)
  assert.match(await shell(`systemctl stop ${source}; systemctl show -p Result ${source}`), /success/)

  await shell(`systemctl stop synod; rm -r /var/lib/synod; systemctl start synod`)
  await configure('--no-archive --json')
  await shell(`systemctl enable --now ${follower}`)
  await prints(`journalctl --unit ${follower}`, /"topicCount": ?1/)
  assert.match(await shell(`${definition}\n${promote}`), /"isDryRun": ?false/)
  await configure('')
  await shell(`systemctl start ${source}`)
  for (const unit of [source, follower]) await staysDown(unit, 1)
}
