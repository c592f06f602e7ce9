// Runs the longest test files first, so that all workers finish at about the same time. Jest orders the others.
const { default: Sequencer } = require('@jest/test-sequencer')

const longest = [
  'test/simulator/',
  'test/procedures/',
  'test/hosts/',
  'test/chat/',
  'test/process/continuous.',
  'test/odd/sample.',
  'test/process/open-runs.',
  'cli/demo.',
  'test/process/decisions.',
  'test/process/guards.',
  'test/process/rollback.',
  // Tests with a browser come long after those with a hosts lab. Chromium fails its requests with ERR_NETWORK_CHANGED
  // whenever the machine gains or loses an address, as it does for every such lab.
  'test/process/ui.',
  'test/',
  'activities/etcd/quorum/guards/member-change.',
  'activities/host/copy/',
  'activities/etcd/operations/service/move.',
  'workflows/interpreter/interpreter.property.',
]

const place = ({ path }) => {
  const found = longest.findIndex((start) => path.includes(`/${start}`))
  return found === -1 ? longest.length : found
}

module.exports = class extends Sequencer {
  sort(tests) {
    return super.sort(tests).toSorted((left, right) => place(left) - place(right))
  }
}
