import { expect, test } from '@jest/globals'
import { asJson } from '../../../common/as-json.ts'
import { withBlanks } from '../../../common/blank.ts'
import { authStateIn } from '../../access/database/auth-state.ts'
import { approvalFor } from './approval.ts'
import { recoveryResultOf } from './result.ts'
import { revised } from './revise.ts'

/** Users are written as NAME or NAME=CHECKSUM. */
const state = (isEnabled: boolean, revision: number, users?: readonly string[]) => ({
  isEnabled,
  revision,
  users: users?.map((one) => ({ name: one.split('=')[0], checksum: Number(one.split('=')[1] ?? 1) })),
})
const on = (revision: number, ...users: string[]) => state(true, revision, ['root', ...users])
const off = (revision: number, ...users: string[]) => state(false, revision, users)

interface Case {
  /** The settings in the manifest of the source, and in its verified snapshot. */
  readonly manifest?: object
  readonly snapshot?: object
  readonly members?: readonly object[]
  readonly backup?: object
  readonly login?: string
  readonly source?: object
  readonly situation?: string
  readonly hasLostWrites?: boolean
}

function outcomeOf({ manifest, snapshot, members = [], backup, login, source, ...more }: Case) {
  const { situation = 'down', hasLostWrites } = more
  const given = {
    situation,
    request: { cluster: 'demo', approved: true },
    survey: { clusterId: 'c1', hasLostWrites, auth: { members, backup, login } },
    source: { kind: 'backup', standing: 'candidate', clusterId: 'c1', auth: manifest, ...source },
    loss: { kind: 'none' },
    progress: { snapshot: snapshot && { own: true, auth: snapshot } },
  }
  const decision = revised.parse(withBlanks(revised, asJson(given)))
  const { consequences, isApproved } = approvalFor(decision)
  return {
    isApproved,
    warnings: consequences.flatMap(({ kind, code }) => (kind === 'warning' ? code : [])),
    note: consequences.find(({ code }) => code === 'users-replaced')?.text ?? '',
    commands: recoveryResultOf(decision).todo.flatMap((line) => /etcdctl (.*[^`])`+$/.exec(line)?.[1] ?? []),
  }
}

const [disabled, revived, reverted] = ['auth-disabled', 'users-revived', 'passwords-reverted']
const [enable, addRoot] = ['auth enable', 'user add root && etcdctl user grant-role root root']
const rooted = off(3, 'root')

test.each<[string, Case, string[], string[]]>([
  ['never enabled', { manifest: off(1), members: [off(1)] }, [], []],
  ['unchanged', { manifest: on(4, 'a'), members: [on(4, 'a')], login: 'root' }, [], []],
  ['enabled since', { manifest: rooted, members: [on(3)] }, [disabled], [enable]],
  ['enabled since, and root added', { manifest: off(1), members: [on(3)] }, [disabled], [addRoot, enable]],
  [
    'no manifest',
    { snapshot: rooted, members: [on(3)], source: { clusterId: undefined } },
    [disabled],
    [enable],
  ],
  ['a survivor', { snapshot: rooted, backup: on(3), source: { kind: 'survivor' } }, [disabled], [enable]],
  ['a member that lags', { manifest: rooted, members: [rooted, on(3)] }, [disabled], [enable]],
  ['enabled in a newer backup', { manifest: rooted, backup: on(3) }, [disabled], [enable]],
  ['only a login', { manifest: rooted, backup: rooted, login: 'root' }, [disabled], [enable]],
  ['a login that was never needed', { manifest: rooted, members: [rooted], login: 'root' }, [], []],
  [
    'a login, and members that started empty',
    { manifest: off(1), members: [off(1)], login: 'root', hasLostWrites: true },
    [disabled],
    [addRoot, enable],
  ],
  ['disabled since', { manifest: rooted, members: [off(4, 'root')], backup: on(3) }, [], []],
  ['disabled before the backup', { manifest: off(4, 'root'), members: [on(3)] }, [], []],
  [
    'enabled in the serving cluster',
    { manifest: off(9, 'root'), members: [on(3)], situation: 'replace' },
    [disabled],
    [enable],
  ],
  ['a removed user', { manifest: on(4, 'a'), members: [on(4, 'a'), on(5)] }, [revived], ['user delete a']],
  ['a user removed in a newer backup', { manifest: on(4, 'a'), backup: on(5) }, [revived], ['user delete a']],
  ['a user added before the backup', { manifest: on(4, 'a'), members: [on(3)] }, [], []],
  ['members that started empty', { manifest: on(4, 'a'), members: [off(1)] }, [], []],
  ['unknown later users', { manifest: on(4, 'a'), backup: state(true, 5) }, [], []],
  ['unknown restored users', { manifest: state(true, 4), members: [on(5)], login: 'root' }, [], []],
  ['a removed root', { manifest: on(3), members: [off(5)] }, [revived], ['auth disable', 'user delete root']],
  ['a new password', { manifest: on(4, 'a'), members: [on(5, 'a=2')] }, [reverted], ['user passwd a']],
  ['a salt for each member', { manifest: on(4, 'a'), members: [on(5, 'a=2'), on(5, 'a')] }, [], []],
  ['a login added since', { manifest: on(3), login: 'ops' }, ['login-missing'], []],
  [
    "another cluster's users",
    { manifest: on(4, 'a'), members: [on(5)], source: { cluster: 'other', clusterId: 'c2' } },
    ['foreign-backup'],
    [],
  ],
  ['nothing known of the source', { members: [on(3)], login: 'root' }, [], []],
])('%s', (_, given, warnings, commands) => {
  expect(outcomeOf(given)).toMatchObject({ warnings, commands })
})

test.each<[Case, boolean]>([
  [{ manifest: rooted, members: [on(3)] }, false],
  [{ manifest: rooted, login: 'root' }, false],
  [{ manifest: on(4, 'a'), members: [on(5)] }, true],
])('an approval in advance covers %j: %s', (given, isApproved) => {
  expect(outcomeOf(given)).toMatchObject({ isApproved })
})

test.each<[Case, RegExp]>([
  [{ manifest: on(3), members: [on(3)] }, /in the snapshot\.$/],
  [{ members: [on(3)] }, /not yet known/],
  [{ manifest: on(3), backup: on(3) }, /enabled\. .* cannot be compared/],
  [{ manifest: state(false, 3), members: [on(5)] }, /disabled\. .* cannot be compared/],
  [{ manifest: on(3), members: [off(1)] }, /cannot be compared/],
])('the note says what is unknown about %j', (given, note) => {
  expect(outcomeOf(given).note).toMatch(note)
})

test.each([
  ['007', '007'],
  ["o'neil $(id)", String.raw`'o'\''neil $(id)'`],
  ['--help', '-- --help'],
  ['a\nb', String.raw`$'\x61\x0a\x62'`],
])('the name %j stays text', (name, argument) => {
  expect(outcomeOf({ manifest: on(4, name), members: [on(5)] }).commands).toEqual([`user delete ${argument}`])
})

test.each<[string, object | undefined]>([
  ['file x\nauth 0 1 users\n', off(1)],
  ['auth 1 4 users 726f6f74:1 c3a4:0\n', on(4, 'ä=0')],
  ['auth 1 4\n', state(true, 4)],
  ['auth 1 4 users 726f', undefined],
  ['', undefined],
])('the output %j', (output, expected) => {
  expect(authStateIn(output)).toEqual(expected)
})
