import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { resolve } from 'node:path'
import { json } from 'node:stream/consumers'
import { parse, stringify } from 'yaml'
import { listRuns } from '../../client/run.ts'
import { recordOf } from '../../dsl/util/json.ts'
import { startWriter } from '../../lab/writer.ts'
import { blindServerOptions, startHaproxy } from './haproxy.ts'
import { memberStopsOf } from './member-stops.ts'
import { until } from './until.ts'
import { startWorld, verified, whoIsWhere, type WorldOptions } from './world.ts'

const inExample = (name: string): string => resolve(__dirname, '../../examples/change-process', name)

const exampleHooks = parse(readFileSync(inExample('inventory.yaml'), 'utf8')).defaults.hooks
const authorization = 'Bearer for-a-test'

export type ChangeSite = Awaited<ReturnType<typeof startChangeSite>>

/** Starts a world with the hooks of examples/change-process. h4 is a spare, and h5 runs HAProxy. */
export async function startChangeSite(options: WorldOptions = {}) {
  const settings = {
    QUORATE_RUNBOOKS: inExample('runbooks'),
    QUORATE_ACTIONS: inExample('actions'),
    QUORATE_HTTP: '127.0.0.1',
    TICKETS_AUTH: authorization,
    ...options.settings,
  }
  const world = await startWorld({ ...options, spares: 2, settings })
  const servers = Object.fromEntries([...whoIsWhere(world).members].map(([address, name]) => [name, address]))
  const haproxy = await startHaproxy(world.directory, inExample('haproxy.cfg'), 'demo', servers)
  const desk = await startTicketDesk()

  const editInventory = (edit: (inventory: ReturnType<typeof parse>) => void): void => {
    const inventory = parse(readFileSync(world.lab.inventory, 'utf8'))
    edit(inventory)
    writeFileSync(world.lab.inventory, stringify(inventory, { aliasDuplicateObjects: false }))
  }
  editInventory((inventory) => {
    for (const { name, clientPort } of world.lab.hosts)
      inventory.hosts[name].vars = { client_port: clientPort }
    inventory.hosts.h5.vars = { haproxy_socket: haproxy.socket }
    inventory.groups = { balancers: ['h5'] }
    inventory.defaults.hooks = exampleHooks
    Object.assign(inventory.clusters.demo, {
      spares: ['h4'],
      labels: { env: 'prod' },
      vars: { tickets: desk.url, haproxy_options: blindServerOptions },
    })
  })

  /** Runs `work` while a client writes through HAProxy, and compares HAProxy's log with those of the members. */
  async function witness<Result>(work: () => Promise<Result>) {
    const beganMs = Date.now()
    const endpoints = [haproxy.endpoint]
    const writer = startWriter({ endpoints, workers: 2, pauseMs: 40, prefix: `writer-${beganMs}/` })
    const requestsSince = (ms: number) => haproxy.requests().filter(({ fromMs }) => fromMs >= ms)
    const untilAllServe = (sinceMs: number) =>
      until('every member to answer through HAProxy', () =>
        Object.keys(whoIsWhere(world).hosts).every((name) =>
          requestsSince(sinceMs).some(({ server, status }) => server === name && status === 200),
        ),
      )
    let result: Result
    try {
      await untilAllServe(beganMs)
      result = await work()
      await untilAllServe(Date.now())
    } finally {
      await writer.stop()
    }
    const requests = requestsSince(beganMs)
    const stops = memberStopsOf(world.lab).filter(({ fromMs }) => fromMs >= beganMs)
    const during = requests.flatMap((request) =>
      stops
        .filter(({ fromMs, toMs }) => request.toMs >= fromMs && request.fromMs <= toMs)
        .map(({ member }) => ({ ...request, stopped: member })),
    )
    return {
      result,
      stopped: stops.map(({ member }) => member).toSorted(),
      /** The members during whose stop the client sent requests to others. */
      bypassed: [
        ...new Set(during.filter((one) => one.server !== one.stopped).map((one) => one.stopped)),
      ].toSorted(),
      misdirected: during.filter(({ server, stopped }) => server === stopped),
      failed: requests.filter(({ status }) => status >= 500),
      lost: (await verified(world, writer)).lost,
      requests: requests.length,
    }
  }

  /** Ends the faults of a test, and the runs that would keep the lock from the next one. */
  async function reset(): Promise<void> {
    desk.setAway(false)
    editInventory(({ clusters }) => void delete clusters.demo.hooks)
    haproxy.hideSocket(false)
    for (const { id } of await listRuns(world.connection, { open: true }))
      await world.connection.client.workflow
        .getHandle(id)
        .terminate()
        .catch(() => undefined)
  }

  const close = async (): Promise<void> => {
    desk.close()
    await haproxy.stop()
    await world.close()
  }
  return { world, haproxy, desk, editInventory, witness, reset, close }
}

/** Stands in for a ticket system. */
async function startTicketDesk() {
  const tickets: Record<string, unknown>[] = []
  const state = { isAway: false }
  const server = createServer((request, response) => {
    void json(request).then((body) => {
      if (state.isAway) return response.writeHead(429).end()
      if (request.headers.authorization !== authorization) return response.writeHead(401).end()
      if (request.method === 'POST') tickets.push({ id: `CHG-${tickets.length + 1}`, state: 'open' })
      const ticket =
        request.method === 'POST'
          ? tickets.at(-1)
          : tickets.find(({ id }) => request.url === `/changes/${String(id)}`)
      return ticket
        ? response.end(JSON.stringify(Object.assign(ticket, recordOf(body))))
        : response.writeHead(404).end()
    })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/changes`,
    tickets,
    ticketsOf: ({ id }: { readonly id: string }) => tickets.filter(({ run }) => run === id),
    setAway: (isAway: boolean) => void (state.isAway = isAway),
    close: () => void server.close(),
  }
}
