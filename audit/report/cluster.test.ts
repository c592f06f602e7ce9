import { expect, test } from '@jest/globals'
import { clusterCollector, nowText } from './cluster.ts'

test.each([
  [[], /^0 of 1 member healthy, as of /],
  [['etcd on h1 has a leader again.'], /^unknown: members changed after /],
])('the state of the cluster after a recheck that finds %j', (problems, text) => {
  const collector = clusterCollector()
  const seen = { atMs: 0, step: 'a', summary: 'a' }
  const hosts = [{ host: 'h1', member: 'etcd-1', reachable: true, service: 'stopped', data: 'there' }]
  collector.done('recover.survey', { lost: true, hosts }, seen)
  collector.done('recover.recheck', { problems, withData: [], unknown: [] }, seen)
  expect(nowText(collector.change())).toMatch(text)
})
