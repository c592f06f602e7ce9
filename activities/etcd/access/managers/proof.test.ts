import { expect, test } from '@jest/globals'
import { isStopped, type ServiceFacts } from './proof.ts'

const stopped: ServiceFacts = {
  service: 'stopped',
  clientPort: 'closed',
  peerPort: 'closed',
  dataDir: 'closed',
}

test.each<[Partial<ServiceFacts>, string]>([
  [{}, 'yes'],
  [{ dataDir: 'unknown' }, 'yes'],
  [{ clientPort: 'unknown', peerPort: 'unknown' }, 'yes'],
  [{ clientPort: 'unknown', peerPort: 'unknown', dataDir: 'absent' }, 'yes'],
  [{ service: 'restarting' }, 'no'],
  [{ dataDir: 'open' }, 'no'],
  [{ peerPort: 'open', clientPort: 'unknown', dataDir: 'unknown' }, 'no'],
  [{ peerPort: 'unknown', dataDir: 'unknown' }, 'unknown'],
  [{ clientPort: 'unknown', peerPort: 'unknown', dataDir: 'unknown' }, 'unknown'],
])('with %j, whether etcd is stopped is %s', (facts, is) => {
  expect(isStopped({ ...stopped, ...facts }).is).toBe(is)
})
