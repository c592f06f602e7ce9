import { setTimeout as sleep } from 'node:timers/promises'
import { openStore } from '../audit/record/open.ts'
import { loginByToken } from '../cli/console.ts'
import { startConsole } from '../cli/stack/console.ts'
import { installedTrust } from '../cli/trust.ts'
import { allocatePorts, LOOPBACK } from '../lab/ports.ts'
import { openQuestion } from './installation-runs.ts'
import type { Time } from './installation-timing.ts'
import type { Installation } from './installation-world.ts'

export async function timeConsole(installation: Installation, time: Time): Promise<void> {
  const { environment, state, inventory, address, record } = installation
  const { token, ...entrance } = loginByToken(environment, state)
  const [store, lease] = [await openStore(record, { readOnly: true }), await allocatePorts(1)]
  const [port = 0] = lease.ports
  const origin = `http://${LOOPBACK}:${port}`
  const up = { address, namespace: 'default', uiUrl: origin, inventory, state }
  const verify = installedTrust({ environment })
  const site = await startConsole({ up, port, store, entrance, verify, environment, log: console.error })
  try {
    const login = await fetch(`${origin}/?token=${token}`, { redirect: 'manual' })
    const headers = { origin, cookie: login.headers.get('set-cookie')?.split(';')[0] ?? '' }
    await timePages(installation, time, async (path, form) => {
      const post = form && { method: 'POST', body: new URLSearchParams(form) }
      const response = await fetch(origin + path, { headers, redirect: 'manual', ...post })
      const body = await response.text()
      if (response.status >= 400) throw new Error(`${path}: ${response.status} ${body.split('<main')[1]}`)
      return response.headers.get('location') ?? body
    })
  } finally {
    await site.stop()
    await store.close()
    lease.release()
  }
}

/** Returns the page, or the target of a redirect. */
type Request = (path: string, form?: Readonly<Record<string, string>>) => Promise<string>

async function timePages({ cluster, runs, person }: Installation, time: Time, request: Request) {
  // `quorate serve` loads the inventory and the runbooks before it listens.
  await request('/runbooks')
  const pages = {
    overview: '/',
    cluster: `/clusters/${cluster}`,
    'waiting for me': '/waiting',
    runbooks: '/runbooks',
    'choice of a cluster': '/runbooks/etcd-migrate-node',
    form: `/runbooks/etcd-migrate-node?input.cluster=${cluster}`,
    'open run': `/live/${runs.open}`,
    'finished run': `/live/${runs.recovery}`,
    log: `/logs/${runs.restart}`,
    runs: '/runs',
    'search for runs': '/runs?text=drill&person=bench',
    report: `/runs/${runs.recovery}`,
    events: `/runs/${runs.restart}/events`,
    bundle: `/runs/${runs.restart}/bundle`,
    comparison: `/compare?run=${runs.backup}&run=${runs.drill}`,
    recoveries: '/recoveries',
    durations: '/durations',
  }
  for (const [name, path] of Object.entries(pages)) {
    await time(`Console: ${name}, first view`, () => request(path))
    await time(`Console: ${name}, refresh`, () => request(path))
  }
  await time('Console: plan', async () => {
    const plan = await request('/runbooks/etcd-backup', { 'input.cluster': cluster })
    while (!(await request(plan)).includes('All steps')) await sleep(200)
  })
  const live = `/live/${(await openQuestion(person, cluster)).id}`
  const hidden = (await request(live)).matchAll(/type="hidden" name="(\w+)" value="([^"]*)"/g)
  const fields = Object.fromEntries(
    [...hidden].map(([, name, value]) => [name, value?.replaceAll('&quot;', '"')]),
  )
  await time('Console: approve', () => request(live, { ...fields, decision: 'approve' }))
  await time('Console: check now', () => request(pages.cluster, {}))
}
