// Bundles the command, the worker and `quorate/client` into few files. They start faster so, and the package contains
// the versions that were tested. Also writes the action specs, the licence notices and the bill of materials.
import { readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'
import { billOfMaterials } from './bill-of-materials.mjs'
import { noticesFor, packagesOf } from './notices.mjs'

const root = dirname(dirname(fileURLToPath(import.meta.url)))
const dist = join(root, 'dist')
const main = join(dist, 'cli', 'main.js')

const { catalogue } = await import('../dist/activities/catalogue.js')
writeFileSync(join(dist, 'catalogue.json'), JSON.stringify([...catalogue.values()]))
const { builtLibraryFile } = await import('../dist/worker/runbooks/built-library.js')
const { buildLibrary } = await import('../dist/worker/runbooks/compiled-once.js')
writeFileSync(builtLibraryFile(), await buildLibrary(catalogue))

/** The command bundles these dependencies too, because most commands need them. */
const inCommand = [
  '@grpc/grpc-js',
  '@temporalio/client',
  '@temporalio/common',
  '@temporalio/envconfig',
  '@temporalio/proto',
  'yaml',
  'zod',
]
/** They stay in node_modules. All other packages are bundled. */
const { dependencies } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))

/** Most commands need these modules of a few lines, and each would become a file of its own. */
const withMain = [
  'dsl/util/cached.js',
  'dsl/program/action-spec.js',
  'dsl/program/program.js',
  'dsl/program/consequence.js',
]

/** esbuild can drop unused parts of `* as z`, but not of `{ z }`. */
const withPartsOfZod = (path) =>
  readFileSync(path, 'utf8').replace("import { z } from 'zod'", "import * as z from 'zod'")

const commandParts = {
  name: 'command-parts',
  setup({ onLoad, onResolve }) {
    onResolve({ filter: /\/worker\/main\.js$/ }, () => ({ path: '../service/main.js', external: true }))
    onLoad({ filter: /\.js$/ }, ({ path }) => {
      if (!path.startsWith(dist)) return undefined
      const text = withPartsOfZod(path)
      // esbuild puts modules into one file if the same parts of the command need them. Here every part needs `main`, so
      // all that `--help` loads is in one file.
      const added = path === main ? withMain.map((module) => join(dist, module)) : [main]
      return { contents: [text, ...added.map((module) => `import ${JSON.stringify(module)}`)].join('\n') }
    })
  },
}

const shared = {
  absWorkingDir: root,
  bundle: true,
  format: 'esm',
  platform: 'node',
  target: 'node20.19',
  logLevel: 'warning',
  metafile: true,
  minifySyntax: true,
  // Names stay and lines are short, so that a stack trace can still be read.
  minifyWhitespace: true,
  lineLimit: 160,
  external: Object.keys(dependencies),
  // Bundled CommonJS packages load Node's own modules with `require`.
  banner: {
    js: "import { createRequire as requireFrom } from 'node:module'; const require = requireFrom(import.meta.url)",
  },
}

/** Temporal's SDK loads webpack and a file system in memory, although the workflows are already bundled. */
const withoutBundler = {
  name: 'without-bundler',
  setup({ onLoad, onResolve }) {
    onResolve({ filter: /^(webpack|memfs|unionfs)$/ }, ({ path }) => ({ path, namespace: 'unused' }))
    onLoad({ filter: /./, namespace: 'unused' }, () => ({ contents: '' }))
    onLoad({ filter: /\.js$/ }, ({ path }) =>
      path.startsWith(dist) ? { contents: withPartsOfZod(path) } : undefined,
    )
  },
}

const sdk = 'node_modules/@temporalio/worker/lib'
const built = await Promise.all([
  build({
    ...shared,
    entryPoints: [main],
    outdir: 'dist/command',
    splitting: true,
    // This build of yaml has ES modules, so esbuild can drop unused code. The build for Node is CommonJS.
    alias: { yaml: './node_modules/yaml/browser/index.js' },
    external: shared.external.filter((name) => !inCommand.includes(name)),
    plugins: [commandParts],
  }),
  build({
    ...shared,
    entryPoints: {
      client: 'dist/client/index.js',
      'service/main': 'dist/worker/main.js',
      // The SDK looks for these two beside and above itself: `threaded-vm.js` and `bundler.js` in lib/workflow.
      'service/workflow-worker-thread': `${sdk}/workflow/workflow-worker-thread.js`,
      'workflow-log-interceptor': `${sdk}/workflow-log-interceptor.js`,
    },
    outdir: 'dist',
    external: shared.external.filter((name) => name !== 'zod' && name !== 'yaml'),
    plugins: [withoutBundler],
  }),
])

// The tests read which modules each part of the command has.
const parts = Object.entries(built[0].metafile.outputs).map(([file, { inputs }]) => [
  file,
  Object.keys(inputs),
])
writeFileSync(join(dist, 'command-parts.json'), JSON.stringify(Object.fromEntries(parts)))

const [, map] = /sourceMappingURL=.*base64,(.*)/.exec(readFileSync(join(dist, 'workflow-bundle.js'), 'utf8'))
const { sources } = JSON.parse(Buffer.from(map, 'base64').toString())
const files = [...sources, ...built.flatMap(({ metafile }) => Object.keys(metafile.inputs))]
const bundled = packagesOf(files)
writeFileSync(join(dist, 'NOTICES.txt'), noticesFor(root, bundled))
writeFileSync(join(dist, 'sbom.cdx.json'), `${JSON.stringify(billOfMaterials(root, bundled), null, 2)}\n`)
