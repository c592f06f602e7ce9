import { z } from 'zod'
import { type ActionContext, defineAction } from '../../engine/action/action.ts'
import { allOf, type Answer, no, unknown, yes } from '../../common/answer.ts'
import { attempt, RefusedError } from '../../common/failure.ts'
import { minorOf } from '../client/versions.ts'
import { serviceManager } from '../managers/manager.ts'
import { canStage, findProgramSource } from './can-stage.ts'
import { readEtcdProgram } from './programs.ts'
import { membersSharing } from './shared-programs.ts'
import { stageOn } from './stage.ts'
import { canSwitch, switchPrograms } from './switch.ts'
import { type EtcdHost, etcdHost } from '../host/etcd-host.ts'
import { imageAllows, readNextVersion } from './next-version.ts'
import { isPod } from './pod-image.ts'

const input = z.strictObject({
  cluster: z.string().describe('The cluster'),
  host: z.string().describe('The host that is to run a member'),
  from: z.string().describe('The host of a member, whose version it gets'),
})
type Input = z.output<typeof input>

export const binaryMatch = defineAction({
  name: 'etcd.binary.match',
  title: "give a host the members' version of etcd",
  doc: 'Gives a host the version of etcd that another one has, as etcd.binary.stage and etcd.binary.switch do. Compares the programs that their services start, which for a container is the one in its image. Does nothing if both have the same version, or if only the patch differs and that cannot be had. A static pod needs nothing, because it gets its image with its manifest. etcd.binary.restore switches back.',
  effect: 'change',
  subject: ['host', 'from'],
  input,
  output: z.strictObject({
    version: z.string().describe('The version on the host; "" if it was not looked at'),
    former: z.string().describe('Its version before this step; "" if there was none that runs'),
    changed: z.boolean().describe('True if the host got another version'),
  }),
  example: { cluster: 'demo', host: 'host-4', from: 'host-1' },
  timeoutMs: 30 * 60_000,
  preconditions: [
    {
      name: 'programs-obtainable',
      requires: 'The host has the same minor version, or can get the same version and be switched to it.',
      inputs: ['cluster', 'host', 'from'],
      check: async (asked, context) => (await readMatchOutlook(context, asked)).answer,
    },
  ],
  run: async (asked, context) => {
    const host = etcdHost(asked, context)
    const { version, former, changes, answer } = await readMatchOutlook(context, asked)
    if (answer.is !== 'yes') throw new RefusedError(answer.why, { precondition: 'programs-obtainable' })
    if (changes) {
      await stageOn({ ...host, version, source: await findProgramSource(host.cluster, version) })
      await switchPrograms(host, version)
    }
    return { version, former, changed: changes }
  },
})

/** What `etcd.binary.match` would do. */
interface VersionOutlook {
  /** The version that the host has afterwards; "" if that is unknown. */
  readonly version: string
  /** The version that it has now; "" without an etcd that runs. */
  readonly former: string
  readonly changes: boolean
  /** Whether the host can run a member afterwards, as far as its version goes. */
  readonly answer: Answer
}

/** Returns what `etcd.binary.match` would do. Only reads, and reports a host that fails as unknown. */
export async function readMatchOutlook(context: ActionContext, asked: Input): Promise<VersionOutlook> {
  const looked = await attempt(() =>
    compare(etcdHost(asked, context), etcdHost({ ...asked, host: asked.from }, context)),
  )
  return 'value' in looked
    ? looked.value
    : { version: '', former: '', changes: false, answer: unknown(looked.why) }
}

async function compare(host: EtcdHost, from: EtcdHost): Promise<VersionOutlook> {
  const former = await readNextVersion(host)
  const stays = (answer: Answer) => ({ version: former, former, changes: false, answer })
  if (host.name === from.name || isPod(host)) return stays(yes)
  const version = await readNextVersion(from)
  if (version === '')
    return stays(
      unknown(
        `The version of etcd that ${host.name} needs is unknown: ${from.name} has ${noEtcd(from)}. Correct binDir or service in the inventory.`,
      ),
    )
  if (version === former) return stays(yes)
  const possible = await canGet(host, former, version)
  if (possible.is === 'yes') return { version, former, changes: true, answer: yes }
  if (former !== '' && minorOf(former) === minorOf(version)) return stays(yes)
  const why = `${host.name} has ${former === '' ? noEtcd(host) : `etcd ${former}`}, and ${from.name} has ${version}. Install that version on ${host.name}, because the run cannot: ${possible.why}`
  return stays({ is: possible.is, why })
}

const noEtcd = ({ layout }: EtcdHost): string =>
  `no etcd that runs in ${serviceManager(layout.service).hasFixedImage ? 'its container' : layout.binDir}`

async function canGet(host: EtcdHost, former: string, version: string): Promise<Answer> {
  const { name, remote, layout, cluster, context } = host
  const ofImage = imageAllows(host, former, version)
  if (ofImage.is !== 'yes') return ofImage
  if (former !== ((await readEtcdProgram(remote, layout.binDir))?.version ?? ''))
    return no(`The service on ${name} starts another etcd than the one in ${layout.binDir}.`)
  const [sharing] = membersSharing(context.inventory, cluster, name)
  if (sharing !== undefined) return no(`${sharing} uses the same programs.`)
  const source = await findProgramSource(cluster, version)
  return allOf(await Promise.all([canStage({ ...host, version, source }), canSwitch(host, version)]))
}
