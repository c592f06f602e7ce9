import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { packageVersion } from '../../activities/common/package-root.ts'
import type { StarterFile } from '../plugin.ts'
import { packagedSchemas, schemaFile, schemasDirectory, withSchema } from './editor-schemas.ts'

/** The files of a new repository of runbooks. */

export interface RepositoryFile {
  readonly path: string
  readonly text: string
}

export type CiService = keyof typeof ciJobs

/** The package is not on the public registry, where its name can belong to anyone, so the job takes only a file. */
const ciCommands = () => [
  `case "$QUORATE_PACKAGE" in *.tgz | *.tgz\\?*) ;; *) echo "Set the CI variable QUORATE_PACKAGE to the URL or path of quorate-${packageVersion()}.tgz."; exit 1 ;; esac`,
  'npm install --global --ignore-scripts "$QUORATE_PACKAGE"',
  'quorate lint runbooks',
  'if [ -f inventory.yaml ]; then quorate lint inventory.yaml; fi',
  'quorate test runbooks',
]

const script = (indent: string): string => ciCommands().join(`\n${indent}`)

const ciJobs = {
  // Source: https://docs.github.com/actions/reference/workflows-and-actions/workflow-syntax
  github: (): RepositoryFile => ({
    path: '.github/workflows/runbooks.yaml',
    text: `name: Runbooks
on: [push, pull_request]
permissions:
  contents: read
jobs:
  runbooks:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 24
      - env:
          QUORATE_PACKAGE: \${{ vars.QUORATE_PACKAGE }}
        run: |
          ${script('          ')}
`,
  }),
  // Source: https://docs.gitlab.com/ci/yaml/
  gitlab: (): RepositoryFile => ({
    path: '.gitlab-ci.yml',
    text: `runbooks:
  image: node:24
  script:
    - |
      ${script('      ')}
`,
  }),
}

const readme = (ci: string): string => `# Runbooks

\`runbooks/\` holds Quorate runbooks, custom actions and their tests.

\`\`\`sh
quorate lint runbooks
quorate test runbooks                # needs no cluster
quorate new NAME --out runbooks      # adds a runbook with a test
QUORATE_RUNBOOKS=runbooks QUORATE_ACTIONS=runbooks quorate up   # a lab that can run them
\`\`\`

To describe your hosts in \`inventory.yaml\`, use \`quorate inventory discover\` or \`quorate inventory import\`.

## Editors

Editors with the YAML language server use the schemas in \`${schemasDirectory}/\`. After you add an action or upgrade Quorate, update them:

\`\`\`sh
export QUORATE_RUNBOOKS=runbooks QUORATE_ACTIONS=runbooks
quorate schema runbook > ${schemasDirectory}/${schemaFile('runbook')}
quorate schema test > ${schemasDirectory}/${schemaFile('runbook-test')}
\`\`\`

## CI

\`${ci}\` checks and tests the runbooks. It installs Quorate from a file, because a package of that name on the public npm registry is not Quorate. Run \`npm pack\` in a clone of Quorate, put the result where the job can read it, and set the CI variable \`QUORATE_PACKAGE\` to its URL or path.
`

const ignored = `# Private keys, passwords and binaries that live next to an inventory.
/keys/
/pki/
/secrets/
/binaries/
`

const schemas: readonly StarterFile['schema'][] = ['runbook', 'runbook-test', 'action', 'kind', 'alerts']

/** Returns the files in sets that belong together. */
export function repositoryFiles(
  starter: readonly StarterFile[],
  ci: CiService,
): readonly (readonly RepositoryFile[])[] {
  const job = ciJobs[ci]()
  return [
    starter.map((file) => ({
      path: `runbooks/${file.name}`,
      text: withSchema(file, 'runbooks', schemasDirectory),
    })),
    [job],
    [{ path: 'README.md', text: readme(job.path) }],
    [{ path: '.gitignore', text: ignored }],
    ...schemas
      .map(schemaFile)
      .map((name) => [
        { path: `${schemasDirectory}/${name}`, text: readFileSync(join(packagedSchemas(), name), 'utf8') },
      ]),
  ]
}
