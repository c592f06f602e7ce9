import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { afterAll, afterEach, beforeAll, expect, test } from '@jest/globals'
import { editInventory } from '../../hosts/bare.ts'
import { decide, failureMessage, waitingOf } from '../../hosts/decisions.ts'
import { describeOnHosts, type HostsWorld, shell, startHostsWorld } from '../../hosts/world.ts'
import { quorateProcess } from '../../support/cli-process.ts'
import { eventually } from '../../support/until.ts'
import { repeatedByKills } from './kills.ts'

const example = resolve(__dirname, '../../../examples/zookeeper')
const servers = ['h1', 'h2', 'h3']
const configFile = '/etc/zookeeper/conf/zoo.cfg'

/** Debian's package has only an init script. With slf4j-simple, the server logs to the journal. */
const unit = `[Service]
User=zookeeper
ExecStart=/usr/bin/java -Xmx128m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Dzookeeper.admin.enableServer=false \\
  -cp /usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar \\
  org.apache.zookeeper.server.quorum.QuorumPeerMain ${configFile}
SuccessExitStatus=143
`

/** Has no checks, so that only the guard protects the ensemble. */
const restartOne = (name: string, inputs: string) => `runbook: 1
name: ${name}
title: Restart a unit
inputs: { host: { type: host }, unit: { type: string, default: zookeeper }, ${inputs} }
steps:
  - uses: systemd.restart
    with: { host: '\${{ inputs.host }}', unit: '\${{ inputs.unit }}' }
`

const stopAndStart = `runbook: 1
name: stop-and-start
title: Write a file while a unit is stopped
inputs: { cluster: { type: cluster }, host: { type: host } }
with: { host: '\${{ inputs.host }}', unit: zookeeper }
steps:
  - uses: systemd.stop
  - uses: file.write
    with: { path: /run/note, content: "\${{ template('note') }}" }
  - uses: systemd.start
`

describeOnHosts('ZooKeeper, with the files in examples/', () => {
  let world: HostsWorld
  const runbooks = mkdtempSync(join(tmpdir(), 'quorate-zookeeper-'))
  const template = readFileSync(join(example, 'runbooks/zoo.cfg'), 'utf8')
  const setTemplate = (text: string) => writeFileSync(join(runbooks, 'zoo.cfg'), text)
  const on = (host: string, script: string): Promise<string> => shell(world.lab, host, script)
  const onAll = (script: string) => Promise.all(servers.map((host) => on(host, script)))
  const addresses = () => world.lab.hosts.slice(0, 3).map(({ address }) => address)
  const serverLines = () => addresses().map((address, at) => `server.${at + 1}=${address}:2888:3888`)
  const client = (verb: string) => `python3 /run/client.py ${verb} ${addresses().join(',')}`
  const start = (runbook: string, inputs = {}) => world.start(runbook, { cluster: 'ensemble', ...inputs })

  /** Asks every server for a line of a four-letter command's reply. */
  const ask = (command: string, start: string) =>
    onAll(`echo ${command} | socat -t 5 - TCP:127.0.0.1:2181 | sed -n 's/^${start}//p'`)

  const leader = () =>
    eventually(async () => {
      const modes = await ask('srvr', 'Mode: ')
      expect(modes.toSorted()).toEqual(['follower', 'follower', 'leader'])
      return servers[modes.indexOf('leader')] ?? ''
    })

  const witness = async (): Promise<{ lost: string[]; hasSession: boolean; times: number[] }> =>
    JSON.parse(await on('h4', client('check')))

  /** Returns the hosts on which systemd started ZooKeeper meanwhile, in order. A write must succeed after each start. */
  async function startsDuring(work: () => Promise<unknown>): Promise<readonly string[]> {
    const since = Date.now() / 1000
    await work()
    const journals = await onAll(
      `journalctl --quiet --unit=zookeeper --since=@${since} --output=short-unix | awk '/systemd.1.: Started/ { print $1 }'`,
    )
    const starts = servers
      .flatMap((host, at) =>
        (journals[at]?.match(/\S+/g) ?? []).map((time) => ({ host, time: Number(time) })),
      )
      .toSorted((a, b) => a.time - b.time)
    await eventually(async () => {
      const { times } = await witness()
      const isFollowed = ({ time }: { time: number }, at: number) =>
        times.some((written) => written > time && written < (starts[at + 1]?.time ?? Infinity))
      expect(starts.filter(isFollowed)).toEqual(starts)
    })
    return starts.map(({ host }) => host)
  }

  const leaderLast = async (): Promise<readonly string[]> => {
    const last = await leader()
    return [...servers.filter((host) => host !== last), last]
  }

  beforeAll(async () => {
    cpSync(join(example, 'runbooks'), runbooks, { recursive: true })
    writeFileSync(join(runbooks, 'restart-one.yaml'), restartOne('restart-one', 'cluster: { type: cluster }'))
    writeFileSync(join(runbooks, 'restart-any.yaml'), restartOne('restart-any', ''))
    writeFileSync(join(runbooks, 'stop-and-start.yaml'), stopAndStart)
    writeFileSync(join(runbooks, 'note'), 'on ${{ inputs.host }}')
    world = await startHostsWorld({
      members: 3,
      spares: 2,
      start: false,
      packages: ['zookeeperd', 'python3-kazoo'],
      prepare: (lab) =>
        editInventory({ lab }, (source) => {
          source.clusters = { ensemble: { kind: 'zookeeper', members: { z1: 'h1', z2: 'h2', z3: 'h3' } } }
          source.clusters['other'] = { kind: 'zookeeper', members: { o1: 'h5' } }
          for (const [at, host] of servers.entries())
            source.hosts[host] = { ...source.hosts[host], vars: { myid: at + 1 } }
        }),
      workerEnvironment: { QUORATE_ACTIONS: join(example, 'actions'), QUORATE_RUNBOOKS: runbooks },
    })
    const config = [
      'tickTime=2000',
      'initLimit=10',
      'syncLimit=5',
      'dataDir=/var/lib/zookeeper',
      'clientPort=2181',
    ]
    for (const [at, host] of servers.entries()) {
      await world.lab.writeFile(host, '/etc/systemd/system/zookeeper.service', unit)
      await on(host, `printf '%s\\n' ${[...config, ...serverLines()].join(' ')} >${configFile}`)
      await on(
        host,
        `echo ${at + 1} >/var/lib/zookeeper/myid && systemctl daemon-reload && systemctl start zookeeper`,
      )
    }
    await leader()
    await world.lab.writeFile(
      'h4',
      '/run/client.py',
      readFileSync(join(__dirname, 'zookeeper-client.py'), 'utf8'),
    )
    await on('h4', `systemd-run --unit=writer ${client('write')}`)
    await eventually(async () => expect((await witness()).times).not.toEqual([]))
  })
  afterEach(async () => {
    await leader()
    expect(await witness()).toMatchObject({ lost: [], hasSession: true })
  })
  afterAll(async () => {
    await world?.close()
    rmSync(runbooks, { recursive: true })
  })

  test('each server is restarted once and the leader last, although the worker is killed', async () => {
    const order = await leaderLast()
    const starts = await startsDuring(async () =>
      expect(await repeatedByKills(world, await start('zookeeper-rolling-restart'))).toEqual([]),
    )
    expect(starts).toEqual(order)
  })

  test('an edited template is planned and rolled out, and a second run restarts nothing', async () => {
    setTemplate(`4lw.commands.whitelist=srvr,conf\n${template}`)
    const words = ['zookeeper-configure', '-c', 'ensemble', '-i', 'maxClients=77']
    const plan = await quorateProcess(['plan', ...words], world.environment)
    expect(plan).toMatchObject({ code: 0, out: expect.stringMatching(/\+ ?maxClientCnxns=77/) })
    const order = await leaderLast()
    const rollOut = async () => (await start('zookeeper-configure', { maxClients: 77 })).result()
    expect(await startsDuring(rollOut)).toEqual(order)
    expect(await ask('conf', 'maxClientCnxns=')).toEqual(['77', '77', '77'])
    expect(await onAll(`grep ^server ${configFile}`)).toEqual(servers.map(() => serverLines().join('\n')))
    expect(await startsDuring(rollOut)).toEqual([])
  })

  test('a configuration that breaks the second server is rolled back on both', async () => {
    const [first, second] = await leaderLast()
    const before = await onAll(`cat ${configFile}`)
    setTemplate(`${template}\${{ if server.host == '${second}' }}\ninitLimit=ten\n\${{ end }}\n`)
    const starts = await startsDuring(async () => {
      const run = await start('zookeeper-configure', { maxClients: 88 })
      await failureMessage(run)
      expect((await run.status()).view.phase).toBe('rolledBack')
    })
    expect(starts).toEqual([first, second, second, first])
    expect(await onAll(`cat ${configFile}`)).toEqual(before)
    expect(await on(second ?? '', 'journalctl --unit=zookeeper --output=cat')).toContain('"ten"')
  })

  test('so is one with which a server runs but cannot find its peers', async () => {
    const [first] = await leaderLast()
    const before = await onAll(`cat ${configFile}`)
    setTemplate(template.replace(':2888:3888', ':2889:3889'))
    const starts = await startsDuring(async () => {
      const run = await start('zookeeper-configure')
      expect(await failureMessage(run)).toContain('it neither leads nor follows')
      expect((await run.status()).view.phase).toBe('rolledBack')
    })
    expect(starts).toEqual([first, first])
    expect(await onAll(`cat ${configFile}`)).toEqual(before)
  })

  test('the guard refuses a restart while another server is down, but not that of the stopped one', async () => {
    const [stopped = '', other] = await leaderLast()
    await on(stopped, 'systemctl stop zookeeper')
    const starts = await startsDuring(async () => {
      const refused = await start('restart-one', { host: other })
      expect((await waitingOf(refused)).failure).toMatchObject({ kind: 'refused', guard: 'health' })
      await decide(refused, 'abort')
      await failureMessage(refused)
      expect(await failureMessage(await start('zookeeper-configure'))).toContain(
        `on ${stopped}: it is stopped`,
      )
      // The ensemble's guard does not concern a host outside it.
      await on('h4', 'systemd-run --unit=idle sleep infinity')
      await (await start('restart-one', { host: 'h4', unit: 'idle' })).result()
      await (await start('restart-one', { host: stopped })).result()
    })
    expect(starts).toEqual([stopped])
  })

  test('a run that does not lock the ensemble cannot restart a server', async () => {
    const starts = await startsDuring(async () => {
      const { code, out, err } = await quorateProcess(
        ['run', 'restart-any', '-i', 'host=h1'],
        world.environment,
      )
      expect([code === 0, `${out}${err}`]).toEqual([
        false,
        expect.stringMatching(/belongs\s+to\s+cluster\s+ensemble/),
      ])
      const ofOther = await start('restart-one', { cluster: 'other', host: 'h1' })
      expect((await waitingOf(ofOther)).failure).toMatchObject({ kind: 'refused' })
      await decide(ofOther, 'abort')
      await failureMessage(ofOther)
    })
    expect(starts).toEqual([])
  })

  test('a stop and a start are planned and run with --local', async () => {
    const [host = ''] = await leaderLast()
    const environment = {
      QUORATE_HOME: join(world.directory, 'home'),
      QUORATE_ACTIONS: join(example, 'actions'),
      QUORATE_RUNBOOKS: runbooks,
      QUORATE_INVENTORY: world.lab.inventory,
    }
    const local = (command: string) =>
      quorateProcess(
        [command, 'stop-and-start', '--local', '-c', 'ensemble', '-i', `host=${host}`],
        environment,
      )
    const plan = await local('plan')
    expect(plan).toMatchObject({
      code: 0,
      out: expect.stringMatching(/stop zookeeper[^]*systemctl start zookeeper/),
    })
    const starts = await startsDuring(async () => expect(await local('run')).toMatchObject({ code: 0 }))
    expect([starts, await on(host, 'cat /run/note')]).toEqual([[host], `on ${host}`])
  })
})
