import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { parse } from 'yaml'
import type { HostsLab } from '../../../lab/hosts/handle.ts'
import { startHostsLab } from '../../../lab/hosts/lab.ts'
import { type Acting, actingOn } from '../../hosts/acting.ts'
import { describeOnHosts, shell } from '../../hosts/world.ts'

const runbook = parse(readFileSync(join(__dirname, '../../../runbooks/etcd-patch-hosts.yaml'), 'utf8'))
const [, suggested = ''] = /"(.+)"/.exec(runbook.inputs.command.description) ?? []

/** Installs version 1 of a package in a private root, edits its configuration and offers version 2 in a repository. */
const prepare = `set -e
rm -rf /run/patch; mkdir /run/patch; cd /run/patch
mkdir -p repo lists/partial cache/archives/partial root/var/lib/dpkg/updates root/var/lib/dpkg/info
touch root/var/lib/dpkg/status
for version in 1 2; do
  mkdir -p $version/DEBIAN $version/etc
  printf 'Package: sample\\nVersion: %s\\nArchitecture: all\\nMaintainer: a\\nDescription: a\\n' $version >$version/DEBIAN/control
  printf '/etc/edited\\n/etc/untouched\\n' >$version/DEBIAN/conffiles
  echo "version $version" | tee $version/etc/edited >$version/etc/untouched
  dpkg-deb --build $version repo/$version.deb
done
dpkg --root=/run/patch/root --log=/dev/null --install repo/1.deb
echo mine >root/etc/edited
{ cat 2/DEBIAN/control; echo "Filename: 2.deb"; echo "Size: $(wc -c <repo/2.deb)"
  echo "SHA256: $(sha256sum <repo/2.deb | cut -c 1-64)"; } >repo/Packages
echo 'deb [trusted=yes] file:/run/patch/repo ./' >sources.list
cat >apt.conf <<END
Dir::Etc { SourceList "/run/patch/sources.list"; SourceParts "/nonexistent"; };
Dir::State { Lists "/run/patch/lists"; status "/run/patch/root/var/lib/dpkg/status"; extended_states "/run/patch/states"; };
Dir::Cache "/run/patch/cache";
Dir::Log "/run/patch";
Dpkg::Options { "--root=/run/patch/root"; "--log=/dev/null"; };
END`

describeOnHosts('the command that etcd-patch-hosts suggests', () => {
  let lab: HostsLab
  let acting: Acting
  let root: string

  beforeAll(async () => {
    root = mkdtempSync(join(tmpdir(), 'quorate-patch-'))
    lab = await startHostsLab({ directory: join(root, 'lab'), members: 1, spares: 0 })
    acting = actingOn(lab.inventory)
  })

  afterAll(async () => {
    await acting?.environment.close()
    await lab?.stop()
    rmSync(root, { recursive: true, force: true })
  })

  async function patchWith(command: string): Promise<string> {
    await shell(lab, 'h1', prepare)
    const run = ['sh', '-e', '-c', `export APT_CONFIG=/run/patch/apt.conf; ${command}`]
    await acting.act('host.run.disrupt', { host: 'h1', run, alone: true })
    return shell(lab, 'h1', 'cd /run/patch/root/etc; echo $(cat edited untouched)')
  }

  test('upgrades a package and keeps an edited configuration file, where a plain upgrade fails', async () => {
    await expect(patchWith('apt-get update; apt-get -y dist-upgrade >&2')).rejects.toThrow(/conffile prompt/)
    expect((await patchWith(suggested)).trim()).toBe('mine version 2')
  })
})
