import { basename, dirname, join } from 'node:path/posix'
import { shellScript } from '../../../common/shell-script.ts'

/** Returns where a manifest is stored while it is out of the kubelet's directory: `$next` in `manifestFunctions`. */
export const keptManifest = (manifest: string): string =>
  join(dirname(dirname(manifest)), 'quorate', basename(manifest))

export const manifestFunctions = shellScript('etcd/config/files/manifest-functions.sh')
