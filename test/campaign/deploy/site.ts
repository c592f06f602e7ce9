import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { startHostsLab } from '../../../lab/hosts/lab.ts'
import { assertDigest, createDownloader } from '../../../lab/programs/download.ts'
import { installOrThrow } from '../../../lab/programs/install.ts'
import { runCommand } from '../../../lab/programs/run-command.ts'
import { findTemporalServer, findTemporalUi } from '../../../lab/programs/temporal-server-programs.ts'
import { install, packInto } from '../../support/package.ts'
import { until } from '../../support/until.ts'

/** A cluster with Keycloak behind Caddy on its spare h4. h5 and h6 are for Quorate. The hosts have no internet access. */

async function cached(
  name: string,
  file: string,
  make: (directory: string) => Promise<void>,
): Promise<string> {
  const set = { name, title: name, programs: [file], ways: [{ name: 'its registry', install: make }] }
  return join(await installOrThrow(set, 'Check the network', {}), file)
}

const findKeycloak = () =>
  cached('keycloak-26.0.7', 'keycloak.tgz', async (directory) => {
    const bytes = await createDownloader({ answerTimeoutMs: 60_000 }).bytes(
      'https://repo.maven.apache.org/maven2/org/keycloak/keycloak-quarkus-dist/26.0.7/keycloak-quarkus-dist-26.0.7.tar.gz',
    )
    assertDigest(bytes, 'a6d770bbf55625781f1225a54a130839cdc1dd4ad5b3b4bbb18c9ac8bca8f8ae', 'Keycloak')
    writeFileSync(join(directory, 'keycloak.tgz'), bytes, { mode: 0o755 })
  })

const people = { ada: 'sre', 'ada.lovelace': 'sre', grace: 'sre', '104711': 'audit', eve: 'sales' }

const realm = (urls: readonly string[]) => ({
  realm: 'corp',
  enabled: true,
  groups: [...new Set(Object.values(people))].map((name) => ({ name })),
  users: Object.entries(people).map(([username, group]) => ({
    username,
    enabled: true,
    firstName: 'Test',
    lastName: 'User',
    email: `${username}@example.org`,
    groups: [group],
    credentials: [{ type: 'password', value: 'test' }],
  })),
  clients: [
    {
      clientId: 'quorate',
      secret: 'of-the_test',
      redirectUris: urls.map((url) => `${url}/login/callback`),
      protocolMappers: [
        {
          name: 'groups',
          protocol: 'openid-connect',
          protocolMapper: 'oidc-group-membership-mapper',
          config: { 'claim.name': 'groups', 'full.path': 'true', 'id.token.claim': 'true' },
        },
      ],
    },
  ],
})

export async function startSite(directory: string) {
  const [{ server, sqlTool }, ui, keycloak] = [
    await findTemporalServer(),
    await findTemporalUi(),
    await findKeycloak(),
  ]
  const prefix = join(directory, 'prefix')
  await install(await packInto(directory), '--global', '--prefix', prefix)
  const lab = await startHostsLab({
    directory: join(directory, 'lab'),
    spares: 3,
    packages: ['postgresql', 'caddy', 'default-jre-headless'],
  })
  const addressOf = (host: string) => lab.hosts.find(({ name }) => name === host)?.address ?? ''
  const attempt = (host: string, script: string, stdin: string | Buffer = '') =>
    lab.run(host, ['sh', '-ec', `cd /root; ${script}`], { stdin, timeoutMs: 600_000 })
  async function on(host: string, script: string, stdin?: string | Buffer): Promise<string> {
    const { code, stdout, stderr } = await attempt(host, script, stdin)
    if (code !== 0)
      throw new Error(
        `${script}: ${stdout}${stderr}${(await attempt(host, 'journalctl -n 30 -u "quorate*"')).stdout}`,
      )
    return stdout.trim()
  }
  async function send(host: string, from: string, names: readonly string[], to: string): Promise<void> {
    await runCommand('tar', ['-cf', join(directory, 'sent.tar'), '-C', from, ...names], {
      timeoutMs: 120_000,
    })
    // Without -P, tar compares inode numbers, which an overlay file system does not keep.
    await on(host, `tar -xP --no-same-owner -C ${to}`, readFileSync(join(directory, 'sent.tar')))
  }
  const provider = `https://${addressOf('h4')}`
  async function setUp(): Promise<void> {
    await on('h4', 'mkdir -p kc/data/import; tar -xz --strip-components=1 -C kc', readFileSync(keycloak))
    await on(
      'h4',
      'cat >kc/data/import/corp.json',
      JSON.stringify(realm(['h5', 'h6'].map((host) => `https://${addressOf(host)}`))),
    )
    const certificate = await on(
      'h4',
      `systemd-run -q -E JAVA_OPTS_APPEND=-XX:TieredStopAtLevel=1 /root/kc/bin/kc.sh start-dev --import-realm --proxy-headers xforwarded --http-host 127.0.0.1
      cd /etc/caddy; openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=login -addext subjectAltName=IP:${addressOf('h4')} -keyout key -out crt
      printf ':443\\ntls /etc/caddy/crt /etc/caddy/key\\nreverse_proxy 127.0.0.1:8080\\n' >Caddyfile; chown caddy key; systemctl restart caddy; cat crt`,
    )
    for (const host of ['h5', 'h6']) {
      await send(host, prefix, ['bin', 'lib'], '/usr/local')
      for (const [name, path] of Object.entries({
        node: process.execPath,
        'temporal-server': server,
        'temporal-sql-tool': sqlTool,
        'ui-server': ui,
      }))
        await on(host, `cat >/usr/local/bin/${name}; chmod 755 /usr/local/bin/${name}`, readFileSync(path))
      // The lab's hosts lack the generator that starts Debian's cluster.
      await on(host, 'systemctl start "postgresql@$(ls /etc/postgresql)-main"')
    }
    await send('h5', lab.directory, ['inventory.yaml', 'ssh', 'pki'], '/root')
    await on('h5', 'cat >login.crt; echo of-the_test >client.secret', certificate)
    await until(
      'Keycloak',
      async () => (await attempt('h5', `curl -f --cacert login.crt ${provider}/realms/corp`)).code === 0,
      600_000,
      2000,
    )
  }
  await setUp().catch((error: Error) => lab.stop().then(() => Promise.reject(error)))
  return { lab, on, attempt, provider, url: `https://${addressOf('h5')}` }
}
