import type { HostsLab } from '../../lab/hosts/handle.ts'
import { apiServerPort } from '../../lab/hosts/kubeadm/kubeadm.ts'
import { hostAndPort } from '../../lab/hosts/names.ts'
import { startWriter, type Writer } from '../../lab/writer.ts'
import { createConfigMapClient } from '../support/config-map-client.ts'
import { until } from '../support/until.ts'

/**
 * Starts a client that writes ConfigMaps through the API servers on these hosts (by default, all that had one when
 * the lab started). `writer.verify` takes one of `lab.kubernetes.endpoints`.
 */
export function startApiWriter(lab: HostsLab, hosts: readonly string[] = Object.values(lab.members)): Writer {
  if (lab.kubernetes === undefined)
    throw new Error('The lab has no API servers: start it with `kubeadm: true`.')
  const { tls } = lab.kubernetes
  return startWriter({
    endpoints: hosts.map((host) => endpointOn(lab, host)),
    prefix: `writer-${hosts.join('-')}-${Date.now()}/`,
    workers: 2,
    pauseMs: 50,
    timeoutMs: 3000,
    connect: createConfigMapClient,
    tls,
  })
}

const endpointOn = (lab: HostsLab, host: string): string => hostAndPort(lab.host(host).address, apiServerPort)

/** Runs `work` while a client writes through the API servers. Also returns any acknowledged writes that were lost. */
export async function whileWritingToApi<Result>(lab: HostsLab, work: (writer: Writer) => Promise<Result>) {
  const writer = startApiWriter(lab)
  let result: Result
  try {
    result = await work(writer)
  } finally {
    await writer.stop()
  }
  return { result, figures: writer.figures(), lost: await lostToApi(lab, writer) }
}

/** Returns the acknowledged writes that are missing. Queries the API servers in turn, because one may be restarting. */
export async function lostToApi(lab: HostsLab, writer: Writer): Promise<readonly string[]> {
  let lost: readonly string[] | undefined
  const isAnswered = async (): Promise<boolean> => {
    for (const host of Object.values(lab.members)) {
      if (lab.state(host) !== 'up') continue
      lost = (await writer.verify(endpointOn(lab, host)).catch(() => undefined))?.lost
      if (lost !== undefined) break
    }
    return lost !== undefined
  }
  await until('an API server to list the written keys', isAnswered, 180_000, 500)
  return lost ?? []
}
