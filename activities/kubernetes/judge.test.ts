import { expect, test } from '@jest/globals'
import { components } from './control-plane.ts'
import { type HostOfControlPlane, judgeControlPlane } from './judge.ts'

const blankHost = (host: string): HostOfControlPlane => ({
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

const host = (name: string, given: Partial<HostOfControlPlane> = {}): HostOfControlPlane => ({
  ...blankHost(name),
  reachable: true,
  kubelet: true,
  curl: true,
  runs: [...components],
  ready: true,
  ...given,
})
const [server, manager] = components

test('a control plane that works is complete', () => {
  expect(judgeControlPlane([host('h1'), host('h4', { runs: [], ready: false })])).toMatchObject({
    planes: ['h1'],
    kubelets: ['h1', 'h4'],
    obstacles: [],
    problems: [],
    apiServersReady: true,
    complete: true,
  })
})

test.each<[what: string, given: Partial<HostOfControlPlane>, judged: object]>([
  ['is away', { ...blankHost('h2') }, { unreachable: ['h2'], planes: ['h1'], complete: true }],
  [
    'has an API server that is not ready',
    { ready: false, notReady: '[-]etcd failed' },
    {
      apiServersReady: false,
      complete: false,
      problems: ['The API server on h2 is not ready: [-]etcd failed.'],
    },
  ],
  [
    'waits for its controller manager',
    { runs: [server ?? 'kube-apiserver'], waits: [manager ?? 'kube-controller-manager'] },
    { apiServersReady: true, complete: false, problems: ['kube-controller-manager is not running on h2.'] },
  ],
  [
    'was stopped by a run',
    { runs: [], stopped: [...components], ready: false },
    { stopped: ['h2'], planes: ['h1', 'h2'], apiServersReady: true },
  ],
  [
    'has no kubelet',
    { kubelet: false },
    { obstacles: [expect.stringMatching(/kubelet on h2 .*Start the kubelet/)] },
  ],
  [
    'has no curl',
    { curl: false },
    { obstacles: [expect.stringMatching(/curl is not installed on h2.*Install it/)] },
  ],
  [
    'runs an API server without a manifest',
    { runs: [], unmanaged: ['kube-apiserver'] },
    { obstacles: [expect.stringMatching(/kube-apiserver is running on h2, but not from a manifest/)] },
  ],
])('a second host %s', (_what, given, judged) => {
  expect(judgeControlPlane([host('h1'), host('h2', given)])).toMatchObject(judged)
})

test('without any API server nothing is ready', () => {
  expect(judgeControlPlane([host('h1', { runs: [] })])).toMatchObject({
    apiServersReady: false,
    complete: false,
  })
})
