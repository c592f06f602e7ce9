import { dirname } from 'node:path/posix'
import { z } from 'zod'
import { defineAction } from '../../../engine/action/action.ts'
import { no } from '../../../common/answer.ts'
import { RefusedError } from '../../../common/failure.ts'
import { readNodeName, readProfileWords, signScript } from '../../config/files/pod-certificates.ts'
import { readWrittenSettings } from '../../config/files/settings-on-host.ts'
import { checkHostNeeds } from '../../../host/inspect/host-needs.ts'
import { stagedSuffix } from '../reconfigure/certificate-settings.ts'
import { type EtcdHost, etcdHost, onHostInput, runScript } from '../../access/host/etcd-host.ts'
import { durableFunctions } from '../../../host/files/shell-functions.ts'

export const certificatesSign = defineAction({
  name: 'etcd.certificates.sign',
  title: 'sign new-address certificates with kubeadm',
  doc: "Uses kubeadm on a control plane host to generate etcd's server and peer certificates. They are signed by the cluster's own CA and are valid for both the old and the new address. Each file is staged under a temporary name next to the current one until etcd.certificates.put installs it. No key leaves the host.",
  effect: 'change',
  needs: ['host'],
  subject: ['host', 'cluster'],
  input: onHostInput.extend({
    address: z.string().describe('Its new address'),
    former: z.string().describe('Its old address'),
  }),
  output: z.strictObject({ directory: z.string().describe('The certificate directory') }),
  example: { cluster: 'demo', host: 'host-1', address: '10.1.0.1', former: '10.0.0.1' },
  timeoutMs: 120_000,
  preconditions: [
    {
      name: 'has-certificate',
      requires: 'etcd on the host has a certificate in a writable directory.',
      inputs: ['cluster', 'host'],
      check: async (asked, context) => {
        const host = etcdHost(asked, context)
        const directory = await certificateDirectory(host)
        if (directory === undefined) return no(noCertificate(host))
        return checkHostNeeds(host.remote, { programs: ['base64', 'tar'], writable: [directory] })
      },
    },
  ],
  run: async ({ address, former, ...where }, context) => {
    const host = etcdHost(where, context)
    const directory = await certificateDirectory(host)
    if (directory === undefined)
      throw new RefusedError(noCertificate(host), { precondition: 'has-certificate' })
    const names = [await readNodeName(host.remote), address, former]
    const profile = await readProfileWords(host.remote, directory, [])
    const signing = [signScript, ...names, ...profile]
    await runScript(host, stageScript, ['sign', directory, stagedSuffix(context.run), ...signing])
    return { directory }
  },
})

async function certificateDirectory({ remote, layout }: EtcdHost): Promise<string | undefined> {
  const file = (await readWrittenSettings(remote, layout))?.get('cert-file')
  return file === undefined ? undefined : dirname(file)
}

const noCertificate = ({ name }: EtcdHost): string =>
  `etcd on ${name} has no certificate, so there is nothing to regenerate.`

/**
 * Arguments: directory, suffix for new files, signing script, and that script's remaining arguments. Certificates get
 * the same mode that kubeadm gives them. Source: client-go, `WriteCert` in util/cert.
 */
const stageScript = String.raw`${durableFunctions}
umask 077
directory=$1 suffix=$2 sign=$3; shift 3
new=$(mktemp -d "$directory/.new.XXXXXX") || exit 1
trap 'remove_entry "$new"' EXIT
trap 'exit 1' HUP INT TERM
sh -c "$sign" sign "$directory" "$@" >"$new/made" && base64 -d <"$new/made" | tar -x -C "$new" && chmod 0644 "$new"/*.crt || exit 1
for file in server.key server.crt peer.key peer.crt; do
  commit "$new/$file" "$directory/$file$suffix" || exit 1
done
`
