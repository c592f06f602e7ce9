import { afterAll, expect, test } from '@jest/globals'
import { executeAction } from '../../activities/engine/execute/execute.ts'
import { createEnvironment } from '../../activities/environment.ts'
import { memoryRecord } from '../../test/support/memory-record.ts'
import { actionOrRefusal } from './outdated.ts'

const environment = createEnvironment({
  loadInventory: async () => ({ file: 'inventory.yaml', hosts: {}, clusters: {} }),
  record: memoryRecord(),
})
afterAll(() => environment.close())

test.each([
  [1, 'refused', /The step did not run/],
  [2, 'unknown', /An earlier attempt at the step may have taken effect/],
])('attempt %i at a step whose action is gone ends as %s', async (number, kind, message) => {
  const request = { run: { id: 'r', key: 'k', runbook: 'b', hash: 'h' }, step: 's', with: {}, undo: false }
  const action = await actionOrRefusal('gone.away', new Map(), request, environment, number)
  const attempt = { id: 'a', number, signal: new AbortController().signal, heartbeat: () => undefined }
  await expect(executeAction(action, request, environment, attempt)).rejects.toMatchObject({
    message: expect.stringMatching(message),
    details: [{ kind, code: 'outdated-step' }],
  })
})
