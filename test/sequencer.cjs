// Runs the longest test files first, so that all workers end at about the same time. Jest orders the others.
const { default: Sequencer } = require('@jest/test-sequencer')

const longest = [
  'test/chat/',
  'test/hosts/',
  'test/process/ui.',
  'test/odd/sample.',
  'test/process/report.',
  'test/process/cuts.',
  'cli/demo.',
  'test/process/worker-crash.',
  'test/process/decisions.',
  'test/process/guards.',
  'test/process/rollback.',
  'test/process/clients.',
  'test/process/probe.',
  'test/',
  'activities/etcd/guard/member-change.',
  'activities/host/copy/',
  'activities/etcd/service/move.',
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
