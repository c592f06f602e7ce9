import { versionOf } from '../world.ts'
import type { Procedure } from './series.ts'

const stable = '500ms'

export const move: Procedure = {
  name: 'move',
  runbook: 'etcd-migrate-node',
  site: { spares: 1 },
  inputs: () => ({ member: 'etcd-1', to: 'h4', stable }),
  blackout: /\/activate /,
}

export const replacement: Procedure = {
  name: 'replacement',
  runbook: 'etcd-replace-member',
  site: { spares: 1 },
  inputs: () => ({ member: 'etcd-1', to: 'h4', stable }),
  blackout: /promote/,
}

export const upgrade: Procedure = {
  name: 'upgrade',
  runbook: 'etcd-rolling-upgrade',
  site: { spares: 0, version: '3.5', versions: ['3.6'] },
  inputs: ({ lab }) => ({ version: versionOf(lab, '3.6'), soak: stable, ask: false }),
  blackout: /etcd-3.*switch/,
}

export const recovery: Procedure = {
  name: 'recovery',
  runbook: 'etcd-recover',
  site: { spares: 2 },
  dead: ['h2', 'h3'],
  inputs: () => ({ acknowledgeUnreachable: ['h2', 'h3'], stable }),
  blackout: /start/,
}
