import { expect, test } from '@jest/globals'
import { judgeControlPlane } from '../../../kubernetes/judge.ts'
import { EtcdError } from '../../access/client/errors.ts'
import { dependentControlPlane } from './control-plane.ts'

interface Case {
  readonly ready: boolean
  /** The keys under /registry/ if the cluster is serving. */
  readonly keys?: number | 'unknown'
  readonly declared?: string[]
}

test.each<[string, Case, string[]]>([
  ['it is ready although the cluster is down', { ready: true }, []],
  ['it is down with the cluster', { ready: false }, ['h1']],
  ['the inventory declares it', { ready: true, declared: ['h1'] }, ['h1']],
  ['the cluster serves no objects', { ready: true, keys: 0 }, []],
  ['the cluster serves its objects', { ready: true, keys: 80 }, ['h1']],
  ['the objects cannot be counted', { ready: true, keys: 'unknown' }, ['h1']],
])(
  'the hosts whose control plane a restore restarts, if %s',
  async (_, { ready, keys, declared = [] }, planes) => {
    const host = { host: 'h1', reachable: true, why: '', kubelet: true, curl: true, ready, notReady: '' }
    const seen = judgeControlPlane([
      { ...host, runs: ['kube-apiserver'], waits: [], stopped: [], unmanaged: [] },
    ])
    const count = async () =>
      keys === 'unknown' ? Promise.reject(Object.create(EtcdError.prototype)) : { keys }
    const scope = {
      cluster: { name: 'demo', etcd: {}, after: { kubeApiserver: declared } },
      context: { cluster: () => ({ endpoint: () => ({ count }) }) },
    }
    const etcd = { lost: keys === undefined, members: [{ host: 'h1', isLeader: keys !== undefined }] }
    expect(await dependentControlPlane(scope as never, seen, etcd as never)).toMatchObject({ planes })
  },
)
