import { randomBytes } from 'node:crypto'
import { existsSync, chmodSync, statSync } from 'node:fs'
import { openSealKey } from '../../audit/verify/seal-key.ts'
import { installRoot, settingsFileOf, readVariablesFile } from '../settings.ts'
import type { InstallAnswers } from './answers.ts'
import { openAuthority } from './certificates.ts'
import { fromTemplate, writeOnce, filesBelow } from './machine.ts'
import type { InstallDatabase } from './postgres.ts'
import {
  addressOfService,
  type InstalledService,
  listenAddress,
  scheduler,
  servicesOf,
  uiPort,
} from './services.ts'
import { appendToFile } from '../../disk/durable.ts'

export interface Installation {
  /** The directory on this machine. */
  readonly root: string
  readonly answers: InstallAnswers
  readonly database: InstallDatabase
  readonly clientSecret: string | undefined
  readonly say: (line: string) => void
}

type ServiceSettings = Readonly<Record<string, string | undefined>>

/** Only Temporal's certificate has this name, so the proxy cannot pose as Temporal. */
const temporalName = 'quorate-temporal'

/** Writes the missing settings, configuration files and certificates of the services and of these operators. */
export function writeFiles(installation: Installation, operators: readonly string[]): void {
  const { root, answers, say } = installation
  const { hostname } = new URL(answers.url)
  const certify = openAuthority(`${root}/authority`, say)
  const writeSettings = (directory: string, settings: ServiceSettings) =>
    addSettings(settingsFileOf(directory, root), settings)
  for (const service of [...servicesOf(answers), scheduler]) {
    const { name } = service
    const wish =
      name === 'temporal'
        ? ({ usage: 'clientAuth,serverAuth', host: temporalName } as const)
        : name === 'proxy'
          ? ({ usage: 'serverAuth', host: hostname } as const)
          : ({ usage: 'clientAuth' } as const)
    certify(`${root}/${name}`, { name: `quorate-${name}`, ...wish })
    writeSettings(name, settingsOf(installation, service))
  }
  for (const name of operators) {
    certify(`${root}/operators/${name}`, { name, usage: 'clientAuth', isPersonal: true })
    writeSettings(`operators/${name}`, {
      ...clientSettings(answers, answers.target === 'helm' ? '127.0.0.1' : hostname, '.'),
      QUORATE_BY: name,
      QUORATE_KEY: './key.pem',
    })
  }
  writeSettings('authority', {
    QUORATE_AUDIT: installation.database.urlOf('owner', root),
    QUORATE_AUDIT_KEY: `${root}/worker/seal.pem`,
  })
  writeOnce(`${root}/seal.pem.pub`, openSealKey(`${root}/worker/seal.pem`).publicKey, 0o644)
  writeConfigurations(installation)
}

/** These come from optional flags, which a repeated command may supply. */
const lateSettings = new Set(['NODE_EXTRA_CA_CERTS', 'QUORATE_OIDC_CLIENT_SECRET'])

function addSettings(file: string, settings: ServiceSettings): void {
  const known = existsSync(file) ? readVariablesFile(file) : undefined
  const lines = Object.entries(settings)
    .filter(
      ([name, value]) => value !== undefined && (!known || (lateSettings.has(name) && !(name in known))),
    )
    .map(([name, value]) => `${name}='${value}'\n`)
  if (!known) writeOnce(file, lines.join(''))
  else if (lines.length > 0) appendToFile(file, `\n${lines.join('')}`)
}

/** Takes other users' access to the files in these directories away. Only a settings file is for its group. */
export function makePrivate(root: string, directories: readonly string[], say: Installation['say']): void {
  for (const file of filesBelow(root).filter((path) =>
    directories.some((name) => path.startsWith(`${root}/${name}/`)),
  )) {
    const { mode } = statSync(file)
    const excess = mode & (file.endsWith('/settings.env') ? 0o037 : 0o077)
    if (excess === 0) continue
    chmodSync(file, mode & ~excess)
    if (!/\.(pub|crt)$/.test(file))
      say(`${file} was not private. Replace its secrets if someone may have copied it.`)
  }
}

const uiUrlOf = ({ url }: InstallAnswers): string => `https://${new URL(url).hostname}:${uiPort}`

const clientSettings = (answers: InstallAnswers, host: string, directory: string): ServiceSettings => ({
  TEMPORAL_ADDRESS: `${host}:7233`,
  TEMPORAL_TLS_SERVER_NAME: temporalName,
  TEMPORAL_TLS_SERVER_CA_CERT_PATH: `${directory}/ca.crt`,
  TEMPORAL_TLS_CLIENT_CERT_PATH: `${directory}/tls.crt`,
  TEMPORAL_TLS_CLIENT_KEY_PATH: `${directory}/tls.key`,
  QUORATE_CONSOLE_URL: new URL(answers.url).origin,
  QUORATE_TEMPORAL_UI: uiUrlOf(answers),
})

function settingsOf(
  { root, answers, database, clientSecret }: Installation,
  { name, command, audit, signs, lacks = [] }: InstalledService,
): ServiceSettings {
  const [directory, home] = [`${installRoot}/${name}`, `/var/lib/quorate-${name}`]
  if (command[0] !== 'quorate') return { XDG_CONFIG_HOME: home, XDG_DATA_HOME: home }
  const special: Readonly<Record<string, ServiceSettings>> = {
    worker: { QUORATE_AUDIT_KEY: `${directory}/seal.pem`, QUORATE_LISTEN: `${listenAddress(answers)}:9464` },
    console: {
      QUORATE_OIDC_ISSUER: answers.issuer,
      QUORATE_OIDC_CLIENT_ID: answers.clientId,
      QUORATE_OIDC_CLIENT_SECRET: clientSecret,
    },
    alerts: { QUORATE_ALERTS_TOKEN: randomBytes(32).toString('hex') },
    scheduler: { QUORATE_BY: name },
  }
  return {
    ...clientSettings(answers, addressOfService(answers, 'temporal'), directory),
    QUORATE_HOME: home,
    QUORATE_INVENTORY: `${installRoot}/inventory.yaml`,
    QUORATE_POLICY: `${installRoot}/policy.yaml`,
    QUORATE_AUDIT: audit && database.urlOf(name),
    ...(signs && { QUORATE_KEY: `${directory}/key.pem`, QUORATE_SIGNER: name }),
    ...(existsSync(`${root}/extra-ca.crt`) && { NODE_EXTRA_CA_CERTS: `${installRoot}/extra-ca.crt` }),
    ...special[name],
    ...Object.fromEntries(lacks.map((setting) => [setting, ''])),
  }
}

function writeConfigurations({ root, answers, database }: Installation): void {
  const { host, port } = new URL(answers.url)
  const values = {
    ...Object.fromEntries(
      ['temporal', 'console', 'ui', 'alerts'].map((name) => [name, addressOfService(answers, name)]),
    ),
    host,
    port: port || '443',
    listen: listenAddress(answers),
    uiUrl: uiUrlOf(answers),
    postgres: database.address,
    password: database.passwordOf('temporal'),
    postgresTls: String(database.hasTls),
    postgresCa: database.ca ? `${installRoot}/extra-ca.crt` : '',
  }
  for (const [service, file] of Object.entries({
    temporal: 'temporal.yaml',
    ui: 'ui.yaml',
    proxy: 'Caddyfile',
  }))
    writeOnce(`${root}/${service}/${file}`, fromTemplate(file, values))
}
