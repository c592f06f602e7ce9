import { describe } from '@jest/globals'
import { s3Transport } from '../../activities/etcd/backup/snapshots/s3-transport.ts'
import { startStore } from '../../lab/object-store.ts'
import { type StoreKind, condaProgram } from '../../lab/programs/conda-programs.ts'

export { type ObjectStore, setBackup } from '../../lab/object-store.ts'

export const describeWithStore = (kind: StoreKind): ((name: string, tests: () => void) => void) =>
  condaProgram(kind) ? describe : describe.skip

/** The SDK's own handler needs `import()`, which Jest lacks. */
export const startObjectStore = (kind: StoreKind) =>
  startStore(kind, { requestHandler: s3Transport(new AbortController().signal) })
