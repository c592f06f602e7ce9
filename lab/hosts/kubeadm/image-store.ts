import { createHash } from 'node:crypto'
import { mkdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { EtcdBinaries } from '../../programs/binaries.ts'
import type { ProgramSet } from '../../programs/install.ts'
import type { KubernetesPrograms } from '../../programs/kubernetes-programs.ts'
import { runCommand } from '../../programs/run-command.ts'
import { createOnce } from '../root-file-system.ts'
import { type Image, writeImage } from './image.ts'
import { readLabScript } from '../../script.ts'

/** The images referenced by kubeadm's manifests, in containerd's on-disk format. */
export interface ImageStore {
  /** The contents of `/var/lib/containerd`. */
  readonly containerd: string
  /** A snapshot of an empty etcd. */
  readonly emptySnapshot: string
}

/** The tag of etcd's image. Source: Kubernetes, `DefaultEtcdVersion` in cmd/kubeadm/app/constants/constants.go. */
export const etcdTag = (version: string): string => `${version}-0`

/** Source: Kubernetes, `PauseVersion` in cmd/kubeadm/app/constants/constants.go. */
export const pauseImage = 'registry.k8s.io/pause:3.10'

/**
 * Returns a cached image store with the control plane images and the given etcd versions, so that labs do not have to
 * import images. Building the store takes a few seconds and uses the hosts' containerd binary in a separate network
 * namespace.
 */
export async function ensureImageStore(
  root: string,
  { version, 'kube-apiserver': apiServer }: KubernetesPrograms,
  etcd: readonly EtcdBinaries[],
  controllerManager: string | undefined,
  say: (line: string) => void,
): Promise<ImageStore> {
  const images: readonly Image[] = [
    // Must come first, because the completeness check below looks for this image in the first snapshot.
    {
      reference: pauseImage,
      programs: { pause: join(root, 'usr/bin/catatonit') },
      command: ['/usr/local/bin/pause', '-P'],
    },
    { reference: `registry.k8s.io/kube-apiserver:v${version}`, programs: { 'kube-apiserver': apiServer } },
    ...(controllerManager === undefined ? [] : [controllerManager]).map((program) => ({
      reference: `registry.k8s.io/kube-controller-manager:v${version}`,
      programs: { 'kube-controller-manager': program, [loader]: loader },
    })),
    ...etcd.map(({ version, etcd, etcdctl, etcdutl = '' }) => ({
      reference: `registry.k8s.io/etcd:${etcdTag(version)}`,
      programs: { etcd, etcdctl, etcdutl },
    })),
  ]
  const script = readLabScript('hosts/kubeadm/import-images.sh')
  const recipe = JSON.stringify([images.map(({ reference }) => reference), script])
  const set: ProgramSet = {
    name: `hosts-images-${createHash('sha256').update(recipe).digest('hex').slice(0, 12)}`,
    title: 'the container images of lab hosts',
    programs: ['containerd/io.containerd.snapshotter.v1.overlayfs/snapshots/1/fs/usr/local/bin/pause'],
    ways: [
      {
        name: 'the programs',
        async install(directory, onProgress) {
          onProgress('importing images (first use only, takes a few seconds)')
          const archives = join(directory, 'archives')
          await mkdir(archives)
          for (const [index, image] of images.entries())
            await writeImage(join(archives, `${index}.tar`), image)
          const [first] = etcd
          if (first === undefined) throw new Error('The image store requires at least one etcd version.')
          const words = [root, directory, first.etcd, first.etcdctl]
          const argv = [...isolated, 'sh', '-c', script, 'images', ...words]
          await runCommand('unshare', argv, { timeoutMs: 5 * 60_000 })
          await rm(archives, { recursive: true })
        },
      },
    ],
  }
  const store = await createOnce(set, say)
  return { containerd: join(store, 'containerd'), emptySnapshot: join(store, 'empty.db') }
}

/** The conda-forge binaries need no shared libraries, but they are position-independent and need the loader. */
const loader = process.arch === 'x64' ? '/lib64/ld-linux-x86-64.so.2' : '/lib/ld-linux-aarch64.so.1'

/**
 * Isolates the script. Its servers have no network and exit when the script exits. Its mounts are not visible outside.
 */
const isolated = ['--mount', '--propagation', 'private', '--net', '--pid', '--fork', '--kill-child']
