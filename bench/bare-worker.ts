// A worker with the Temporal SDK defaults. Arguments: server address, task queue and workflow bundle, followed by the
// three arguments of `bareLook`.
import process from 'node:process'
import { DefaultLogger, NativeConnection, Runtime, Worker } from '@temporalio/worker'
import { bareLook } from './bare-look.ts'

const [address = '', taskQueue = '', codePath = '', host = '', key = '', record = ''] = process.argv.slice(2)
Runtime.install({ logger: new DefaultLogger('ERROR') })
const worker = await Worker.create({
  connection: await NativeConnection.connect({ address }),
  taskQueue,
  workflowBundle: { codePath },
  activities: { nothing: async () => undefined, look: bareLook(host, key, record) },
})
await worker.run()
