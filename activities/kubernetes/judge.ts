import { z } from 'zod'
import { components } from './control-plane.ts'

const names = z.array(z.enum(components))

const hostOfControlPlane = z.strictObject({
  host: z.string().describe('The host'),
  reachable: z.boolean().describe('It answers over SSH'),
  why: z.string().describe('Why it could not be looked at; "" if it could'),
  kubelet: z.boolean().describe('Its kubelet runs'),
  curl: z.boolean().describe('It has curl, with which the API server is asked'),
  runs: names.describe('Components that run from a manifest'),
  waits: names.describe('Components that have a manifest and do not run yet'),
  stopped: names.describe('Components whose manifest a run has taken away'),
  unmanaged: names.describe('Components that run without a manifest'),
  ready: z.boolean().describe('Its API server is ready for clients'),
  notReady: z.string().describe('What the API server or curl says instead; "" without an API server'),
})

export const controlPlane = z.strictObject({
  hosts: z.array(hostOfControlPlane).describe('Every host, members of the cluster first'),
  planes: z.array(z.string()).describe('Hosts with a component that has a manifest or had one'),
  kubelets: z.array(z.string()).describe('Hosts with a kubelet that runs'),
  unreachable: z.array(z.string()).describe('Hosts that do not answer'),
  stopped: z.array(z.string()).describe('Hosts where a run has stopped a component'),
  obstacles: z
    .array(z.string())
    .describe('Why the control plane cannot be stopped and started, one sentence each'),
  apiServersReady: z.boolean().describe('Every API server with a manifest is ready, and there is one'),
  complete: z.boolean().describe('The same, and every component with a manifest runs'),
  problems: z.array(z.string()).describe('What is not ready or does not run, one sentence each'),
})

export type HostOfControlPlane = z.output<typeof hostOfControlPlane>

/** Returns a host about which nothing is known. */
export const blankHost = (host: string): HostOfControlPlane => ({
  host,
  reachable: false,
  why: '',
  kubelet: false,
  curl: false,
  runs: [],
  waits: [],
  stopped: [],
  unmanaged: [],
  ready: false,
  notReady: '',
})

/** Judges a control plane by its hosts. Pure. */
export function judgeControlPlane(hosts: HostOfControlPlane[]): z.output<typeof controlPlane> {
  const planes = hosts.filter(({ runs, waits, stopped }) => runs.length + waits.length + stopped.length > 0)
  const servers = hosts.filter(({ runs, waits }) => [...runs, ...waits].includes('kube-apiserver'))
  const problems = [
    ...servers
      .filter(({ ready }) => !ready)
      .map(({ host, notReady }) => `The API server on ${host} is not ready: ${notReady || 'no answer'}.`),
    ...hosts.flatMap(({ host, waits }) => waits.map((name) => `${name} does not run on ${host}.`)),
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

const obstaclesOn = ({ host, kubelet, curl }: HostOfControlPlane): readonly string[] => [
  ...(kubelet
    ? []
    : [
        `The kubelet on ${host} does not run, so nothing would start the control plane there again. Start it.`,
      ]),
  ...(curl ? [] : [`${host} has no curl, with which the run asks the API server. Install it.`]),
]

const unmanagedOn = ({ host, unmanaged }: HostOfControlPlane): readonly string[] =>
  unmanaged.map(
    (name) =>
      `${name} on ${host} runs, and no manifest in the kubelet's folder starts it. Stop it yourself until the run has ended.`,
  )
