/**
 * The predicted state of a cluster in a plan. Actions declare how they change it (`foresees`), and the plan applies
 * these changes step by step to compute how many members could fail.
 */
export interface ClusterModel {
  readonly members: readonly ModelMember[]
  /** The name of the leader. Empty if the cluster will elect a new one. */
  readonly leader: string
  /** The number of voting members that must be up. Default: more than half. */
  readonly needs?: number
}

export interface ModelMember {
  readonly name: string
  /** Lowercase hexadecimal. Empty until etcd assigns the ID. */
  readonly id: string
  /** The host that the peer URL points to. Empty if the inventory does not list that host. */
  readonly host: string
  readonly learner: boolean
  readonly up: boolean
  readonly version: string
  /** The version that the member will run after its next start, if different from the current version. */
  readonly staged?: string
}

export interface ModelStanding {
  readonly voters: number
  /** The number of voting members that are up. */
  readonly up: number
  /** The failure tolerance: how many more voting members can fail. Negative if quorum is lost. */
  readonly margin: number
}

export function modelStanding({ members, needs }: ClusterModel): ModelStanding {
  const voting = members.filter(({ learner }) => !learner)
  const up = voting.filter((member) => member.up).length
  return { voters: voting.length, up, margin: up - (needs ?? Math.floor(voting.length / 2) + 1) }
}

/** True if two models have the same members and leader, including staged versions. */
export function sameModel(one: ClusterModel, other: ClusterModel): boolean {
  return (
    one.leader === other.leader && differencesOf(one, other).length === 0 && staged(one) === staged(other)
  )
}

const staged = ({ members }: ClusterModel): string => members.map((member) => member.staged ?? '').join()

export function memberStopped(model: ClusterModel, host: string): ClusterModel {
  const stopped = model.members.find((member) => member.host === host)
  const left = changeMember(model, { host }, { up: false })
  return stopped?.name === model.leader ? { ...left, leader: '' } : left
}

export function memberStarted(model: ClusterModel, host: string): ClusterModel {
  const started = ({ staged, ...member }: ModelMember) => ({
    ...member,
    up: true,
    version: staged ?? member.version,
  })
  return { ...model, members: model.members.map((one) => (one.host === host ? started(one) : one)) }
}

/** Changes the host of a member. The member serves again once it is started on the new host. */
export function memberMoved(model: ClusterModel, name: string, host: string): ClusterModel {
  return changeMember(model, { name }, { host })
}

export function memberAdded(
  model: ClusterModel,
  { name, host, learner }: Pick<ModelMember, 'name' | 'host' | 'learner'>,
): ClusterModel {
  if (model.members.some((member) => member.name === name)) return model
  return { ...model, members: [...model.members, { name, id: '', host, learner, up: false, version: '' }] }
}

export function memberPromoted(model: ClusterModel, name: string): ClusterModel {
  return changeMember(model, { name }, { learner: false })
}

export function memberGone(model: ClusterModel, name: string): ClusterModel {
  return {
    members: model.members.filter((member) => member.name !== name),
    leader: model.leader === name ? '' : model.leader,
  }
}

/** Reduces the cluster to the member on a host. */
export function aloneOn(model: ClusterModel, host: string): ClusterModel {
  return { leader: '', members: model.members.filter((member) => member.host === host) }
}

/** Changes the leader. `to` is empty if etcd chooses the new leader. */
export function leaderMoved(model: ClusterModel, to: string): ClusterModel {
  return { ...model, leader: to }
}

export function versionStaged(model: ClusterModel, host: string, version: string): ClusterModel {
  return changeMember(model, { host }, { staged: version })
}

/** How one member differs between two models. */
export interface MemberDifference {
  readonly kind: 'added' | 'removed' | 'changed'
  readonly member: string
  /** The changes, such as `host h2 → h4`. For an added or removed member, its host and role. */
  readonly what: readonly string[]
}

export function differencesOf(before: ClusterModel, after: ClusterModel): readonly MemberDifference[] {
  const names = new Set([...before.members, ...after.members].map(({ name }) => name))
  const find = ({ members }: ClusterModel, name: string) => members.find((member) => member.name === name)
  const differences = [...names].map((name) => differenceOf(name, find(before, name), find(after, name)))
  return differences.filter(({ what }) => what.length > 0)
}

function differenceOf(member: string, was?: ModelMember, is?: ModelMember): MemberDifference {
  if (was === undefined || is === undefined) {
    const one = is ?? was
    const place = one === undefined || one.host === '' ? 'no host' : `on ${one.host}`
    return {
      kind: is ? 'added' : 'removed',
      member,
      what: [`${place}${one?.learner === true ? ', a learner' : ''}`],
    }
  }
  const fields: readonly (readonly [string, string, string])[] = [
    ['host', was.host, is.host],
    // An empty version means unknown.
    ['version', was.version || is.version, is.version || was.version],
    ['', was.learner ? 'learner' : 'voter', is.learner ? 'learner' : 'voter'],
    ['', was.up ? 'up' : 'down', is.up ? 'up' : 'down'],
  ]
  const what = fields
    .filter(([, old, fresh]) => old !== fresh)
    .map(([field, old, fresh]) => `${field} ${old || 'none'} → ${fresh || 'none'}`.trim())
  return { kind: 'changed', member, what }
}

/** Changes the members with the given name or host. */
function changeMember(
  model: ClusterModel,
  { name, host }: { readonly name?: string; readonly host?: string },
  change: Partial<ModelMember>,
): ClusterModel {
  const isMeant = (member: ModelMember) => member.name === name || member.host === host
  return {
    ...model,
    members: model.members.map((member) => (isMeant(member) ? { ...member, ...change } : member)),
  }
}

/** Describes the failure tolerance after a plan. A plan cannot predict which members a recovery brings back. */
export function marginAfter(after: ClusterModel): string {
  const { margin } = modelStanding(after)
  return margin < 0 ? 'unknown afterwards' : `${margin} afterwards`
}
