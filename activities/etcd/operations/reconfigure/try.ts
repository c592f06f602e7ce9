import { z } from 'zod'
import { defineAction } from '../../../engine/action/action.ts'
import { readEtcdProgram } from '../../config/binaries/programs.ts'
import { findRefusedSettings } from '../../config/files/refused-settings.ts'
import { type Answer, no, unlessProblems, yes } from '../../../common/answer.ts'
import { findExistingFiles } from '../../config/files/certificates.ts'
import { naming, readConfig, withSettings } from '../../config/files/config-file.ts'
import { asChanges } from '../../config/files/config-plan.ts'
import { explainEtcd } from '../../access/client/errors.ts'
import { logInPlace } from '../../config/files/logs-elsewhere.ts'
import { readMember } from '../../config/files/settings-on-host.ts'
import { type Found, valuesOf, variableOf } from '../../config/formats/settings-text.ts'
import { RefusedError } from '../../../common/failure.ts'
import { runThrowaway } from '../../access/temporary/throwaway.ts'
import { JobFailed } from '../../../host/ssh/job.ts'
import { stagedSuffix, withChanges } from './certificate-settings.ts'
import { tlsPaths } from '../../config/files/model-settings.ts'
import { findTlsPaths } from '../../config/files/mounts.ts'
import { trialSettings } from './trial-settings.ts'
import { shellScript } from '../../../common/shell-script.ts'
import type { Changes } from '../../config/formats/changes.ts'
import { type EtcdHost, etcdHost, onHostInput } from '../../access/host/etcd-host.ts'

export const settingsTry = defineAction({
  name: 'etcd.settings.try',
  title: 'check that etcd starts with new settings',
  doc: "Starts a throwaway etcd on a host with the member's configuration plus the changes, to detect invalid values and unreadable files before the member is stopped. The throwaway etcd runs briefly as the member's user, without data or ports, and uses any newly staged certificates. If it fails to start, the action refuses with etcd's error message.",
  effect: 'change',
  needs: ['host'],
  unattended: true,
  subject: ['host'],
  input: onHostInput.extend({
    settings: z
      .record(z.string(), z.string())
      .default({})
      .describe('Changes keyed by flag; "" removes a setting'),
  }),
  output: z.strictObject({ started: z.boolean().describe('Always true') }),
  example: { cluster: 'demo', host: 'host-1', settings: { 'quota-backend-bytes': '8589934592' } },
  timeoutMs: 120_000,
  preconditions: [
    logInPlace,
    {
      name: 'etcd-takes-settings',
      requires:
        'The host has an etcd binary in binDir that recognizes the new flags and can parse their values. Only the trial start can show whether etcd starts with these flags.',
      inputs: ['cluster', 'host', 'settings'],
      establishedBy: ['etcd.binary.switch', 'etcd.binary.match'],
      check: (asked, context) => takesSettings(etcdHost(asked, context), asked.settings),
    },
  ],
  run: async ({ cluster, host, settings }, context) => {
    const place = etcdHost({ cluster, host }, context)
    const { remote, layout } = place
    const { found, running } = await readMember(remote, layout)
    const now = new Map([...(found ?? []), ...(running ?? [])])
    const changes = await filesOnHost(place, valuesOf(now), settings)
    const own = trialSettings(withChanges(valuesOf(now), settings), layout)
    try {
      const words = [layout.dataDir, ...(await started(place, now, { ...changes, ...own }))]
      await runThrowaway(place, { part: 'try', script, words, limitMs: 40_000 })
      return { started: true }
    } catch (error) {
      if (!(error instanceof JobFailed)) throw error
      const message = lastError(error.said)
      throw new RefusedError(
        `etcd on ${host} does not start with these settings: ${message} ${explainEtcd(message)}`.trim(),
        { cause: error, precondition: 'etcd-takes-settings' },
      )
    }
  },
})

async function takesSettings(host: EtcdHost, settings: Changes): Promise<Answer> {
  const { binDir, config } = host.layout
  const program = await readEtcdProgram(host.remote, binDir)
  if (program?.version === undefined)
    return no(
      `${host.name} has no working etcd binary in ${binDir}${program?.whyNot ? ` (${program.whyNot})` : ''}, so its settings cannot be tested. Fix binDir in the inventory.`,
    )
  // A value in etcd's YAML configuration is not necessarily valid as a flag.
  return config.format === 'yaml' ? yes : unlessProblems(await findRejectedSettings(host, settings))
}

/** Returns one sentence for each new setting that the etcd in binDir does not accept as a flag. */
export async function findRejectedSettings(
  { name, remote, layout }: EtcdHost,
  settings: Changes,
): Promise<readonly string[]> {
  const set = Object.entries(settings).flatMap(([flag, value]) => (value === '' ? [] : [{ flag, value }]))
  const refused = await findRefusedSettings(remote, `${layout.binDir}/etcd`, set)
  return refused.map(
    ({ flag, value, why }) =>
      `etcd on ${name} does not start with these settings, because it does not accept --${flag}=${value}: ${why}.`,
  )
}

/** Returns the changes with all certificate paths translated to host paths. Staged certificates take precedence. */
async function filesOnHost(
  { remote: host, layout, context }: EtcdHost,
  now: ReadonlyMap<string, string>,
  changes: Changes,
): Promise<Changes> {
  const written = withChanges(now, changes)
  const onHost = await findTlsPaths(host, layout, written)
  const files = tlsPaths.flatMap((flag) => {
    const path = onHost.get(flag)
    return path ? [{ flag, path, staged: `${path}${stagedSuffix(context.run)}` }] : []
  })
  const uploads = files.map(({ staged }) => staged)
  const there = await findExistingFiles(host, uploads)
  const taken = files.map(({ flag, path, staged }) => [flag, there.has(staged) ? staged : path] as const)
  return { ...changes, ...Object.fromEntries(taken.filter(([flag, path]) => path !== written.get(flag))) }
}

/**
 * Returns the script's last arguments: the contents of a configuration file or "", and the command that starts etcd.
 * Each setting is passed the same way as on the member: by file, environment variable or flag.
 */
async function started(
  { remote: host, layout }: EtcdHost,
  now: ReadonlyMap<string, Found>,
  changes: Changes,
): Promise<readonly string[]> {
  const program = `${layout.binDir}/etcd`
  if (layout.config.format === 'yaml') {
    const text = (await readConfig(host, layout)) ?? ''
    const tried = naming(host, layout, () => withSettings('yaml', text, asChanges(changes)))
    return [tried, program, '--config-file', '@DIR@/etcd.yaml']
  }
  const all = [...withChanges(valuesOf(now), changes)]
  const asVariable = ([flag]: readonly [string, string]) => now.get(flag)?.way === 'variable'
  const variables = all.filter(asVariable).map(([flag, value]) => `${variableOf(flag)}=${value}`)
  const flags = all.filter((each) => !asVariable(each)).map(([flag, value]) => `--${flag}=${value}`)
  return ['', '/usr/bin/env', ...variables, program, ...flags]
}

/** Returns the last error message in etcd's log. */
function lastError(log: string): string {
  const error = log
    .split('\n')
    .findLast((line) => /"level":"(fatal|error|panic)"|flag|invalid|error/i.test(line))
  const text = error ?? log.trim().split('\n').at(-1) ?? ''
  const [, message] = /"msg":"([^"]*)"/.exec(text) ?? []
  const [, why] = /"error":"((?:[^"\\]|\\.)*)"/.exec(text) ?? []
  return message === undefined ? text.trim() : [message, why].filter(Boolean).join(': ')
}

const script = shellScript('etcd/operations/reconfigure/try.sh')
