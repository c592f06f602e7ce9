import { installRoot, readVariablesFile, settingsFileOf } from '../settings.ts'
import type { InstallAnswers } from './answers.ts'

/** A service of an installation. Its user and its unit are `quorate-NAME`, and its files are in the directory NAME. */
export interface InstalledService {
  readonly name: string
  readonly command: readonly [program: string, ...words: string[]]
  /** The ports that other services or users connect to. */
  readonly ports: readonly number[]
  /** Its access to the audit log. */
  readonly audit?: 'reads' | 'appends'
  /** It has a key in the policy. */
  readonly signs?: true
  /** Settings that the user must fill in before it can start. */
  readonly lacks?: readonly string[]
  /** Additional lines of its systemd unit. */
  readonly unit?: readonly string[]
}

export const listenAddress = ({ target }: InstallAnswers): string =>
  target === 'helm' ? '0.0.0.0' : '127.0.0.1'

export const addressOfService = ({ target }: InstallAnswers, name: string): string =>
  target === 'helm' ? `quorate-${name}` : '127.0.0.1'

export const uiPort = 8443

const firewall = [`ExecStartPre=+nft -f ${installRoot}/firewall.nft`]

const chatSettings = {
  matrix: ['QUORATE_MATRIX_SERVER', 'QUORATE_MATRIX_TOKEN', 'QUORATE_MATRIX_ROOMS'],
  slack: ['QUORATE_SLACK_BOT_TOKEN', 'QUORATE_SLACK_APP_TOKEN', 'QUORATE_SLACK_CHANNELS'],
}

/** It signs the schedules, and is no daemon. Under systemd, its files belong to root. */
export const scheduler: InstalledService = {
  name: 'scheduler',
  command: ['quorate', 'install', 'schedules'],
  ports: [],
  audit: 'reads',
  signs: true,
}

/** Returns the daemons, in the order in which they start. */
export function servicesOf(answers: InstallAnswers): readonly InstalledService[] {
  const listen = listenAddress(answers)
  const all: InstalledService[] = [
    // The flag allows a server without an authorizer. Clients still need a certificate.
    {
      name: 'temporal',
      command: [
        'temporal-server',
        '--config-file',
        `${installRoot}/temporal/temporal.yaml`,
        '--allow-no-auth',
        'start',
      ],
      ports: [7233],
      unit: firewall,
    },
    // Only the worker gets SIGTERM, because it needs its ssh processes to bring back a member that is down.
    {
      name: 'worker',
      command: ['quorate', 'worker'],
      ports: [9464],
      audit: 'appends',
      unit: ['KillMode=mixed', 'TimeoutStopSec=6min'],
    },
    {
      name: 'console',
      command: ['quorate', 'serve', '--host', listen, '--key', `${installRoot}/seal.pem.pub`],
      ports: [8236],
      audit: 'reads',
      signs: true,
    },
    {
      name: 'ui',
      command: ['ui-server', '--root', installRoot, '--config', 'ui', '--env', 'ui', 'start'],
      ports: [8233],
      unit: firewall,
    },
    {
      name: 'proxy',
      command: ['caddy', 'run', '--config', `${installRoot}/proxy/Caddyfile`],
      ports: [Number(new URL(answers.url).port || 443), uiPort],
      unit: ['CapabilityBoundingSet=CAP_NET_BIND_SERVICE', 'AmbientCapabilities=CAP_NET_BIND_SERVICE'],
    },
  ]
  if (answers.extras.includes('alerts'))
    all.push({
      name: 'alerts',
      command: ['quorate', 'alerts', '--listen', `${listen}:8235`],
      ports: [8235],
      signs: true,
    })
  for (const [platform, lacks] of Object.entries(chatSettings))
    if (answers.extras.includes(platform))
      all.push({
        name: 'chat',
        command: ['quorate', 'chatops', platform],
        ports: [],
        audit: 'reads',
        signs: true,
        lacks,
      })
  return all
}

/** True if the user has filled in the first setting that the service lacked. */
export const isStartable = ({ name, lacks: [first] = [] }: InstalledService, root: string): boolean =>
  first === undefined || Boolean(readVariablesFile(settingsFileOf(name, root))[first])
