import { until } from '../support/until.ts'
import { type HostsWorld, shell } from './world.ts'

const dropIns = '/run/systemd/system/etcd.service.d'
const [hold, held] = ['/run/hold-stop', '/run/stop-held']
const dropIn = `[Service]
ExecStopPost=+/bin/sh -c 'touch ${held}; while [ -e ${hold} ]; do sleep 0.05; done'`

/**
 * Blocks the next stop of etcd on a systemd host after the process has exited. The returned function waits for that
 * stop, injects a fault and lets the stop finish. A run restarts a member too quickly for a fault to be timed by its
 * steps.
 */
export async function holdNextStop({ lab }: HostsWorld, host: string) {
  await shell(lab, host, `mkdir -p ${dropIns} && cat >${dropIns}/hold.conf <<'END'\n${dropIn}\nEND`)
  await shell(lab, host, `rm -f ${held} && touch ${hold} && systemctl daemon-reload`)
  return async <Result>(inject: () => Promise<Result>): Promise<Result> => {
    try {
      await until(
        `etcd on ${host} to stop`,
        async () => (await lab.run(host, ['test', '-e', held])).code === 0,
      )
      return await inject()
    } finally {
      await shell(lab, host, `rm ${hold}`)
    }
  }
}
