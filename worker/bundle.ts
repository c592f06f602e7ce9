// Build script that writes the workflow bundle.
import { rename, rm, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import process from 'node:process'
import { bundleWorkflowCode, DefaultLogger } from '@temporalio/worker'
import { bundleFile } from './workflow-bundle.ts'

const file = bundleFile()
const root = dirname(dirname(file))
const workflows = join(dirname(file), 'workflows', 'index.js')
const interceptors = join(dirname(file), 'workflows', 'decisions', 'sender.js')
const { code } = await bundleWorkflowCode({
  workflowsPath: workflows,
  workflowInterceptorModules: [interceptors],
  // These modules hold no per-run state, so all runs can share them. Loading them takes 20 ms and 0.6 MB.
  preloadModules: [workflows, interceptors],
  // The Temporal UI shows these names in its "Call Stack" tab. By default they are paths on the build machine.
  webpackConfigHook: (config) => ({
    ...config,
    context: root,
    // Stack traces need only the positions. The sources would double the file.
    devtool: 'inline-nosources-source-map',
    output: {
      ...config.output,
      devtoolModuleFilenameTemplate: ({ resourcePath }: { resourcePath: string }) =>
        resourcePath.replace(root, '.'),
    },
  }),
  logger: new DefaultLogger('ERROR'),
})
const draft = `${file}.${process.pid}`
try {
  await writeFile(draft, code)
  await rename(draft, file)
} finally {
  await rm(draft, { force: true })
}
