// Lists every package that ships with Quorate. The build bundles many of them, which hides them from `npm audit`.
// Format: CycloneDX 1.5, https://cyclonedx.org/docs/1.5/json/.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'

/** `bundled` are the directories of the bundled packages, relative to `root`. */
export function billOfMaterials(root, bundled) {
  const { packages } = JSON.parse(readFileSync(join(root, 'package-lock.json'), 'utf8'))
  const installed = Object.keys(packages).filter((path) => path !== '' && packages[path].dev !== true)
  const components = [...bundled, ...installed].map((path) =>
    componentOf({ name: path.replace(/^.*node_modules\//, ''), ...packages[path] }),
  )
  const unique = new Map(components.map((component) => [component.purl, component]))
  return {
    bomFormat: 'CycloneDX',
    specVersion: '1.5',
    version: 1,
    metadata: { component: { ...componentOf(packages['']), type: 'application' } },
    components: [...unique.keys()].toSorted().map((purl) => unique.get(purl)),
  }
}

function componentOf({ name, version, license, integrity }) {
  if (version === undefined) throw new Error(`${name} is not in package-lock.json.`)
  const digest = /^sha512-(\S+)/.exec(integrity ?? '')?.[1]
  return {
    type: 'library',
    name,
    version,
    purl: `pkg:npm/${name.replace('@', '%40')}@${version}`,
    ...(license && { licenses: [{ license: { name: license } }] }),
    ...(digest && { hashes: [{ alg: 'SHA-512', content: Buffer.from(digest, 'base64').toString('hex') }] }),
  }
}
