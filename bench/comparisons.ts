import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import { packageRoot } from '../lab/layout.ts'
import { runCommand } from '../lab/programs/run-command.ts'
import type { Playbook } from './ansible.ts'
import { type BenchData, snapshot, versionOf } from './data.ts'
import { median } from './events.ts'
import { statusCheckPlaybook } from './look.ts'
import { type Figure, type Figures, timed, untilFirstWrite, whileWriting } from './measure.ts'
import { allAtOnce, RUNS, WAIT_MS } from './scale.ts'
import { type StoredHour, storeHour } from './stored-hour.ts'
import { untilIdle } from './usage.ts'
import { command, peersDirectory, type World } from './world.ts'

export interface Bench {
  readonly world: World
  readonly data: BenchData
  readonly say: (line: string) => void
  /** Undefined if Ansible could not be installed. */
  readonly ansible?: Playbook
}

export interface Procedure {
  readonly title: string
  /** The tools by name. Each function prepares the hosts and measures one run. */
  readonly methods: Readonly<Record<string, () => Promise<Figures>>>
  readonly comparisons: readonly Comparison[]
}

interface Comparison {
  readonly figure: Figure
  readonly peer: string
  /** The name of the method to compare with the peer. Defaults to `Quorate`. */
  readonly quorate?: string
  /** The maximum acceptable result: a ratio to the peer, a difference such as `+ 0.1 s`, or an absolute value. */
  readonly goal?: string
  /** The method that does the same work with no Quorate code. Its result is a lower bound for any goal. */
  readonly limit?: string
}

/**
 * The name of the method that uses `World.alike`, with one step for each action that the runbook runs sequentially
 * during the measurement.
 */
export const alike = 'bash with proofs and Temporal'

const alikeAtOnce = `${alike}, without a prompt`
const inAdvance = 'Quorate, approved in advance'
const bareLook = 'Temporal with SSH and a record'

type Work = () => Promise<void>
type Recovery = Parameters<typeof untilFirstWrite>[1]

export const procedures = {
  restart({ world, data, ansible }: Bench): Procedure {
    const measured = async (work: Work) => {
      await data.reset('3.6')
      return whileWriting(world.lab, [['h1'], ['h2'], ['h3']], work)
    }
    const quorate = (inputs: Readonly<Record<string, string>>) => () =>
      measured(() => world.quorate('etcd-rolling-restart', { soak: '0s', ...inputs }))
    return {
      title: 'rolling restart',
      methods: {
        bash: () => measured(() => world.bash('restart.sh')),
        [alike]: () => measured(() => world.alike(13, 'restart.sh')),
        Quorate: quorate({ tryFirst: 'false' }),
        'Quorate with its trial': quorate({}),
        ...(ansible && { Ansible: () => measured(() => ansible(join(peersDirectory, 'restart.yml'))) }),
      },
      comparisons: [
        { figure: 'whole run', peer: 'bash', goal: '1.0', limit: alike },
        { figure: 'whole run', peer: 'bash', quorate: 'Quorate with its trial', goal: '1.2' },
        { figure: 'whole run', peer: alike },
        { figure: 'whole run', peer: 'Ansible' },
        { figure: 'downtime of a member', peer: 'bash', goal: '1.0', limit: alike },
        { figure: 'longest gap between writes', peer: 'bash', goal: '1.0', limit: alike },
      ],
    }
  },

  move({ world, data }: Bench): Procedure {
    const measured = async (work: Work) => {
      await data.reset('3.6')
      return whileWriting(world.lab, [['h3', 'h4']], work)
    }
    return {
      title: 'move of a member',
      methods: {
        bash: () => measured(() => world.bash('move.sh', 'h3', 'h4')),
        [alike]: () => measured(() => world.alike(17, 'move.sh', 'h3', 'h4')),
        Quorate: () =>
          measured(() => world.quorate('etcd-migrate-node', { member: 'etcd-3', to: 'h4', stable: '0s' })),
      },
      comparisons: [
        { figure: 'whole run', peer: 'bash', goal: '1.55', limit: alike },
        { figure: 'downtime of a member', peer: 'bash', goal: '0.9', limit: alike },
        { figure: 'longest gap between writes', peer: 'bash', goal: '1.0', limit: alike },
      ],
    }
  },

  upgrade({ world, data }: Bench): Procedure {
    const version = versionOf(world.lab, '3.6')
    const measured = async (work: Work) => {
      await data.reset('3.5')
      return whileWriting(world.lab, [['h1'], ['h2'], ['h3']], work)
    }
    return {
      title: 'upgrade from 3.5 to 3.6',
      methods: {
        bash: () => measured(() => world.bash('upgrade.sh', version)),
        [alike]: () => measured(() => world.alike(27, 'upgrade.sh', version)),
        Quorate: () =>
          measured(() => world.quorate('etcd-rolling-upgrade', { version, soak: '0s', ask: 'false' })),
      },
      comparisons: [
        { figure: 'whole run', peer: 'bash', goal: '1.15', limit: alike },
        { figure: 'longest gap between writes', peer: 'bash', goal: '1.0', limit: alike },
      ],
    }
  },

  restore({ world, data }: Bench): Procedure {
    const measured = async (work: Recovery) => {
      await data.loseQuorum()
      return untilFirstWrite(world.lab, work)
    }
    const inputs = { snapshotHost: '', snapshotPath: '', stable: '0s' }
    const fromBackup = async (work: Recovery) => {
      await data.loseQuorum(async () => {
        const { host, path } = await world.execute('etcd-backup', {})
        Object.assign(inputs, { snapshotHost: host, snapshotPath: path })
      })
      return untilFirstWrite(world.lab, work, data.readingMs)
    }
    return {
      title: 'restore from a snapshot',
      methods: {
        bash: () => measured(() => world.bash('restore.sh', 'h1', snapshot)),
        [alike]: () =>
          measured(async (onYes) => {
            await world.bash('restore-stage.sh', 'h1', snapshot)
            await onYes()
            await world.alike(6, 'restore-staged.sh')
          }),
        [alikeAtOnce]: () =>
          measured(async () => {
            await world.alike(10, 'restore-stage.sh', 'h1', snapshot)
            await world.alike(6, 'restore-staged.sh')
          }),
        Quorate: () => fromBackup((onYes) => world.execute('etcd-restore-snapshot', inputs, onYes)),
        [inAdvance]: () =>
          fromBackup(() => world.quorate('etcd-restore-snapshot', { ...inputs, approved: 'true' })),
      },
      comparisons: [
        { figure: 'first write', peer: 'bash', goal: '1.1', limit: alike },
        { figure: 'first write', peer: 'bash', quorate: inAdvance, goal: '2.0', limit: alikeAtOnce },
      ],
    }
  },

  s3({ world, data, say }: Bench): Procedure {
    let stored: Promise<StoredHour> | undefined
    const measured = async (work: (hour: StoredHour, onYes: () => unknown) => Promise<unknown>) => {
      const hour = await (stored ??= data.reset('3.6').then(() => storeHour(world, say)))
      await data.loseQuorum()
      hour.use()
      return untilFirstWrite(world.lab, (onYes) => work(hour, onYes), data.readingMs)
    }
    return {
      title: 'restore from S3 with an hour of changes',
      methods: {
        bash: () => measured(({ curl }) => world.bash('restore-s3.sh', 'h1', snapshot, ...curl)),
        Quorate: () =>
          measured(async (_, onYes) => {
            const { wholeUntil } = await world.execute('etcd-restore-snapshot', { stable: '0s' }, onYes)
            if (wholeUntil === '') throw new Error('The changes were not restored.')
          }),
      },
      comparisons: [{ figure: 'first write', peer: 'bash' }],
    }
  },

  look({ world, data, ansible }: Bench): Procedure {
    const measured = async (look: (times: number) => Promise<void>): Promise<Figures> => {
      await data.reset('3.6')
      // The first run warms the disk cache. Taking the difference between the next two cancels out the startup time.
      await look(1)
      const [one, many] = [await timed(() => look(1)), await timed(() => look(LOOKS))]
      return { 'one step': (many - one) / (LOOKS - 1) }
    }
    const playbook = (times: number): string => {
      const file = join(world.directory, `look-${times}.yml`)
      writeFileSync(file, statusCheckPlaybook(times))
      return file
    }
    return {
      title: 'question to a host',
      methods: {
        ssh: () => measured((times) => world.bash('look.sh', String(times))),
        Quorate: () => measured((times) => world.quorate(`look-${times}`, {})),
        'Temporal alone': () => measured(async (times) => (await world.bare.start(times)).result()),
        [bareLook]: () => measured((times) => world.bare.look(times)),
        ...(ansible && { Ansible: () => measured((times) => ansible(playbook(times))) }),
      },
      comparisons: [
        { figure: 'one step', peer: 'ssh', limit: bareLook },
        { figure: 'one step', peer: 'Ansible', limit: bareLook },
        { figure: 'one step', peer: 'Temporal alone' },
        { figure: 'one step', peer: bareLook },
      ],
    }
  },

  start(): Procedure {
    const node =
      (...args: readonly string[]) =>
      async () => {
        // A single start is so short that a brief load spike can double it.
        const times: number[] = []
        while (times.length < 5)
          times.push(await timed(() => runCommand(process.execPath, args, { timeoutMs: 60_000 })))
        return { 'time to exit': median(times) }
      }
    return {
      title: 'start of the command',
      methods: {
        'empty Node': node('--eval', '0'),
        'quorate --help': node(command, '--help'),
        'quorate lint runbooks': node(command, 'lint', join(packageRoot(), 'runbooks')),
      },
      comparisons: [
        { figure: 'time to exit', peer: 'empty Node', quorate: 'quorate --help', goal: '+ 0.1 s' },
        { figure: 'time to exit', peer: 'empty Node', quorate: 'quorate lint runbooks' },
      ],
    }
  },

  scale({ world: { bare, client, person, lab, workerPid }, data }: Bench): Procedure {
    const start = async (number: number) =>
      client.workflow.getHandle(
        await person.start('look-and-wait', { cluster: lab.cluster, host: `h${(number % 3) + 1}` }),
      )
    return {
      title: `${RUNS} runs at once`,
      methods: {
        'Temporal alone': () =>
          allAtOnce({ pid: bare.pid, activity: 'nothing', start: () => bare.start(1, WAIT_MS) }),
        async Quorate() {
          await data.reset('3.6')
          const figures = await allAtOnce({ pid: workerPid, activity: 'service.status', start })
          await untilIdle(workerPid)
          return figures
        },
      },
      comparisons: [
        { figure: 'first step of 95 %', peer: 'Temporal alone' },
        { figure: 'memory of the worker', peer: 'Temporal alone', goal: '500 MB' },
      ],
    }
  },
} satisfies Readonly<Record<string, (bench: Bench) => Procedure>>

/** The number of steps in the long `look` run. The short run has one. */
export const LOOKS = 51
