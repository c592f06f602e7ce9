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
  're2js',
  'string-width',
  'yaml',
  'zod',
]
const { dependencies } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))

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

const shared = {
  absWorkingDir: root,
  bundle: true,
  format: 'esm',
  platform: 'node',
  target: 'node20.19',
  logLevel: 'warning',
}

await build({
  ...shared,
  entryPoints: [main],
  outdir: 'dist/command',
  splitting: true,
  // This build of yaml has ES modules, so esbuild can drop unused code. The build for Node is CommonJS.
  alias: { yaml: './node_modules/yaml/browser/index.js' },
  external: Object.keys(dependencies).filter((name) => !bundled.includes(name)),
  // Bundled CommonJS packages load Node's own modules with `require`.
  banner: {
    js: "import { createRequire as requireFrom } from 'node:module'; const require = requireFrom(import.meta.url)",
  },
  plugins: [commandParts],
})

// The worker loads its packages from node_modules, because Temporal's SDK brings native code and starts threads.
await build({ ...shared, entryPoints: ['dist/worker/main.js'], outdir: 'dist/service', packages: 'external' })
