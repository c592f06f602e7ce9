import { readFileSync } from 'node:fs'
import { relative, resolve } from 'node:path'
import { expect, test } from '@jest/globals'
import { sourceFiles } from '../../../../test/support/import-rules.ts'

const activities = resolve(__dirname, '../../..')

/** Finds `service.manager`, `service['manager']`, `{ manager } = service` and `'unit' in service`. */
const asksForManager =
  /\.manager\b|\['manager'\]|\{[\w\s,]*\bmanager\b[\w\s,]*\}(?: =|:)|'(?:unit|container|directory|manifest)' in [\w.]*service\b/

test('only the registry, two accessors and discovery ask which service manager runs etcd', () => {
  const asking = sourceFiles(activities)
    .filter((file) => asksForManager.test(readFileSync(file, 'utf8')))
    .map((file) => relative(activities, file))
    .filter((file) => !file.startsWith('etcd/diagnosis/discover/'))
  // All other code should read a field of `ServiceManager` instead.
  expect(asking.toSorted()).toEqual([
    'etcd/access/managers/manager.ts',
    'etcd/access/managers/static-pod.ts',
    'etcd/access/managers/systemd.ts',
  ])
})
