// Bundles the modules of the command and of the worker into few files, because both spend most of their start on loading
// modules. Also writes the specs of all actions into one JSON file.
import { readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'

const root = dirname(dirname(fileURLToPath(import.meta.url)))
const dist = join(root, 'dist')
const main = join(dist, 'cli', 'main.js')

const { catalogue } = await import('../dist/activities/catalogue.js')
writeFileSync(join(dist, 'catalogue.json'), JSON.stringify([...catalogue.values()]))

/** These packages are bundled, because many commands need them. The others stay in node_modules. */
const bundled = [
  '@grpc/grpc-js',
  '@marcbachmann/cel-js',
  '@temporalio/client',
  '@temporalio/common',
  '@temporalio/envconfig',
  '@temporalio/proto',
  'diff',
  'string-width',
  'yaml',
  'zod',
]
const { dependencies } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))

/**
 * The definitions of Temporal's messages. The client makes classes of all of them at each start, and V8 reads JSON faster
 * than JavaScript. `drop` removes those that are not needed.
 */
const messages = (drop) => ({
  name: 'messages',
  setup({ onLoad }) {
    onLoad({ filter: /protos[\\/]json-module\.js$/ }, ({ path }) => ({
      contents: readFileSync(path, 'utf8').replace(/(?<=\.addJSON\().*(?=\);)/s, (text) => {
        const definitions = JSON.parse(text)
        // Only administrators of Temporal Cloud use them.
        delete definitions.temporal.nested.api.nested.cloud
        drop(definitions)
        return `JSON.parse(${JSON.stringify(JSON.stringify(definitions))})`
      }),
    }))
  },
})

const commandParts = {
  name: 'command-parts',
  setup({ onLoad, onResolve }) {
    onResolve({ filter: /\/worker\/main\.js$/ }, () => ({ path: '../service/main.js', external: true }))
    onLoad({ filter: /\.js$/ }, ({ path }) => {
      if (!path.startsWith(dist)) return undefined
      // esbuild can drop unused parts of `* as z`, but not of `{ z }`.
      const text = readFileSync(path, 'utf8').replace("import { z } from 'zod'", "import * as z from 'zod'")
      // esbuild puts modules into one file if the same parts of the command need them. Here every part needs `main`, so
      // all that `--help` loads is in one file.
      return { contents: `${text}\nimport ${JSON.stringify(main)}` }
    })
  },
}

/** The worker gets its workflows as a finished bundle, and must not load webpack. */
const withoutBundler = {
  name: 'without-bundler',
  setup({ onLoad }) {
    onLoad({ filter: /worker[\\/]lib[\\/]workflow[\\/]bundler\.js$/ }, () => ({
      contents: 'exports.defaultWorkflowInterceptorModules = []',
    }))
  },
}

/**
 * Temporal's SDK formats a stack trace for every promise of a workflow, which takes as long as the workflow itself. Only the
 * tab "Call Stack" of its UI shows them, and the SDK has no setting for that. Source: `setPromiseHook` in the SDK 1.24.
 */
const callStacksOnRequest = {
  name: 'call-stacks-on-request',
  setup({ onLoad }) {
    onLoad({ filter: /worker[\\/]lib[\\/]workflow[\\/]vm-shared\.js$/ }, ({ path }) => {
      const text = readFileSync(path, 'utf8')
      const needed = 'promise.runId = activator.info.runId;'
      if (!text.includes(needed)) throw new Error(`${path} has changed. Adapt cli/bundle.mjs to it.`)
      const changed = text.replace(needed, '$& if (!callStacks) return;')
      return { contents: `${changed}\nconst callStacks = process.env.QUORATE_CALL_STACKS === '1'` }
    })
  },
}

const shared = {
  absWorkingDir: root,
  bundle: true,
  format: 'esm',
  platform: 'node',
  target: 'node20.19',
  // This build of yaml has ES modules, so esbuild can drop unused code. The build for Node is CommonJS.
  alias: { yaml: './node_modules/yaml/browser/index.js' },
  logLevel: 'warning',
}

await build({
  ...shared,
  entryPoints: [main],
  outdir: 'dist/command',
  splitting: true,
  external: Object.keys(dependencies).filter((name) => !bundled.includes(name)),
  // Bundled CommonJS packages load Node's own modules with `require`.
  banner: {
    js: "import { createRequire as requireFrom } from 'node:module'; const require = requireFrom(import.meta.url)",
  },
  // Only workers use the messages of `coresdk`.
  plugins: [commandParts, messages((definitions) => delete definitions.coresdk)],
})

await build({
  ...shared,
  entryPoints: {
    main: 'dist/worker/main.js',
    // The package for workers starts this file, which must lie beside the one that has the package.
    'workflow-worker-thread': 'node_modules/@temporalio/worker/lib/workflow/workflow-worker-thread.js',
  },
  outdir: 'dist/service',
  // The bundled parts of Temporal's SDK load its other parts from where npm has put the SDK. A package manager such as
  // pnpm does not put them beside Quorate.
  banner: {
    js: `import { createRequire as requireFrom } from 'node:module'
const requireHere = requireFrom(import.meta.url)
const require = Object.assign(requireFrom(requireHere.resolve('@temporalio/worker')), { resolve: requireHere.resolve })`,
  },
  // These load native code or files of their own.
  external: ['@photostructure/sqlite', '@temporalio/core-bridge', 'pg-native', 'source-map', 'ssh2'],
  plugins: [withoutBundler, callStacksOnRequest, messages(() => undefined)],
})
