import { z } from 'zod'
import { components } from './control-plane.ts'
import { problemsOf } from '../common/problems.ts'

const names = z.array(z.enum(components))

const hostOfControlPlane = z.strictObject({
  host: z.string().describe('The host'),
  reachable: z.boolean().describe('Whether the host is reachable over SSH'),
  why: z.string().describe('Why the host could not be inspected. Empty on success'),
  kubelet: z.boolean().describe('Whether its kubelet is running'),
  curl: z.boolean().describe('Whether curl is installed, which is needed to query the API server'),
  runs: names.describe('Components that are running from a manifest'),
  waits: names.describe('Components that have a manifest but are not running yet'),
  stopped: names.describe('Components whose manifest was moved aside by a run'),
  unmanaged: names.describe('Components that are running without a manifest'),
  ready: z.boolean().describe('Whether the API server on this host is ready for clients'),
  notReady: z.string().describe('The error from the API server or curl. Empty if the host has no API server'),
})

export const controlPlane = z.strictObject({
  hosts: z.array(hostOfControlPlane).describe('All hosts. The hosts of cluster members are listed first'),
  planes: z.array(z.string()).describe('Hosts with a component that has or had a manifest'),
  kubelets: z.array(z.string()).describe('Hosts with a running kubelet'),
  unreachable: z.array(z.string()).describe('Hosts that are unreachable'),
  stopped: z.array(z.string()).describe('Hosts where a run has stopped a component'),
  obstacles: z.array(z.string()).describe('Reasons why the control plane cannot be stopped and restarted'),
  apiServersReady: z
    .boolean()
    .describe('True if at least one API server has a manifest and every API server with a manifest is ready'),
  complete: z
    .boolean()
    .describe('True if apiServersReady is true and every component with a manifest is running'),
  problems: z.array(z.string()).describe('A message for each component that is not ready or not running'),
})

export type HostOfControlPlane = z.output<typeof hostOfControlPlane>

/** Derives the state of the control plane from the state of its hosts. */
export function judgeControlPlane(hosts: HostOfControlPlane[]): z.output<typeof controlPlane> {
  const planes = hosts.filter(({ runs, waits, stopped }) => runs.length + waits.length + stopped.length > 0)
  const servers = hosts.filter(({ runs, waits }) => [...runs, ...waits].includes('kube-apiserver'))
  const problems = [
    ...servers
      .filter(({ ready }) => !ready)
      .map(({ host, notReady }) => `The API server on ${host} is not ready: ${notReady || 'no response'}.`),
    ...hosts.flatMap(({ host, waits }) => waits.map((name) => `${name} is not running on ${host}.`)),
  ]
  const apiServersReady = servers.length > 0 && servers.every(({ ready }) => ready)
  return {
    hosts,
    planes: planes.map(({ host }) => host),
    kubelets: hosts.filter(({ kubelet }) => kubelet).map(({ host }) => host),
    unreachable: hosts.filter(({ reachable }) => !reachable).map(({ host }) => host),
    stopped: hosts.filter(({ stopped }) => stopped.length > 0).map(({ host }) => host),
    obstacles: [...planes.flatMap(obstaclesOn), ...hosts.flatMap(unmanagedOn)],
    apiServersReady,
    complete: apiServersReady && hosts.every(({ waits }) => waits.length === 0),
    problems,
  }
}

/** Returns the hosts on which a run can stop the control plane and start it again. */
export const manageablePlanes = ({ hosts, planes }: z.output<typeof controlPlane>): string[] =>
  hosts.filter((one) => planes.includes(one.host) && obstaclesOn(one).length === 0).map(({ host }) => host)

const obstaclesOn = ({ host, kubelet, curl }: HostOfControlPlane): readonly string[] =>
  problemsOf(
    !kubelet &&
      `The kubelet on ${host} is not running, so the control plane could not be restarted there. Start the kubelet.`,
    !curl && `curl is not installed on ${host}. Install it so that the run can query the API server.`,
  )

const unmanagedOn = ({ host, unmanaged }: HostOfControlPlane): readonly string[] =>
  unmanaged.map(
    (name) =>
      `${name} is running on ${host}, but not from a manifest in the kubelet's manifest directory. Stop it manually and leave it stopped until the run has finished.`,
  )
