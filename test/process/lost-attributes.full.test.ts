import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { defaultPayloadConverter } from '@temporalio/common'
import { NativeConnection } from '@temporalio/worker'
import { afterAll, expect, test } from '@jest/globals'
import { checkTemporal } from '../../cli/doctor/temporal.ts'
import { openConnection } from '../../client/connection.ts'
import { createBinaryFinder } from '../../lab/programs/binaries.ts'
import { startTemporal } from '../../lab/temporal.ts'
import { attributeNames, searchAttributes } from '../../worker/monitoring/search-attributes.ts'
import { until } from '../support/until.ts'

const directory = mkdtempSync(join(tmpdir(), 'quorate-attributes-'))
const closers: (() => unknown)[] = [() => rmSync(directory, { recursive: true })]
afterAll(async () => {
  for (const close of closers.toReversed()) await close()
})

/** `COMMAND_TYPE_UPSERT_WORKFLOW_SEARCH_ATTRIBUTES` in temporal/api/enums/v1/command_type.proto. */
const upsert = 12

test('lost search attributes are not used, are reported with the runs that they stop, and come back', async () => {
  const binary = (await createBinaryFinder().temporal()).path
  const server = await startTemporal({ binary, logFile: join(directory, 'temporal.log'), grpcOnly: true })
  closers.push(() => server.stop())
  const { address, namespace } = server
  const native = await NativeConnection.connect({ address })
  closers.push(() => native.close())
  const connection = await openConnection({
    environment: { TEMPORAL_ADDRESS: address, QUORATE_HOME: directory },
  })
  closers.push(() => connection.close())
  const { client, taskQueue } = connection
  const examine = async () => (await checkTemporal(connection)).map(({ state }) => state).join(' ')
  const attributes = searchAttributes(native, server)
  await attributes.register()
  expect([await attributes.known(), await examine()]).toEqual([true, 'ok'])

  await native.operatorService.removeSearchAttributes({ namespace, searchAttributes: attributeNames })
  expect([await attributes.known(), await examine()]).toEqual([false, 'ok warning'])

  await client.workflow.start('etcd-inspect', { workflowId: 'stuck', taskQueue })
  const service = client.workflowService
  const { taskToken } = await client.withDeadline(Date.now() + 60_000, () =>
    service.pollWorkflowTaskQueue({ namespace, taskQueue: { name: taskQueue } }),
  )
  const indexedFields = { QuorateState: defaultPayloadConverter.toPayload('running') }
  const commands = [
    {
      commandType: upsert,
      upsertWorkflowSearchAttributesCommandAttributes: { searchAttributes: { indexedFields } },
    },
  ]
  await expect(
    service.respondWorkflowTaskCompleted({ namespace, taskToken, commands }),
  ).rejects.toMatchObject({ code: 3 })
  await until('the stuck run to be a problem', async () => (await examine()) === 'ok problem')

  const keeper = attributes.keep(() => undefined)
  closers.push(() => keeper.close())
  await until('the attributes', () => attributes.known())
  expect(await examine()).toBe('ok')
})
