import { expect, test } from '@jest/globals'
import { imageOfVersion, storedName, versionOfImage } from './image-name.ts'

const [old, fresh] = [`sha256:${'a'.repeat(64)}`, `sha256:${'b'.repeat(64)}`]

test.each([
  ['registry.k8s.io/etcd:3.5.21-0', '3.5.21'],
  ['localhost:5000/k8s/etcd:v3.5.9', '3.5.9'],
  [`quay.io/coreos/etcd:v3.5.9@${old}`, '3.5.9'],
  ['registry.k8s.io/etcd', undefined],
  ['registry.k8s.io/etcd:latest', undefined],
  [`localhost:5000/etcd@${old}`, undefined],
])('%s has etcd %s', (image, version) => expect(versionOfImage(image)).toBe(version))

test.each([
  ['registry.k8s.io/etcd:3.5.21-0', 'registry.k8s.io/etcd:3.5.21-0'],
  [`registry.k8s.io/etcd:3.5.21-0@${old}`, `registry.k8s.io/etcd@${old}`],
  [`mirror:5000/etcd:3.5.21@${old}`, `mirror:5000/etcd@${old}`],
  ['etcd:3.5.21', 'docker.io/library/etcd:3.5.21'],
  ['bitnami/etcd:3.5.21', 'docker.io/bitnami/etcd:3.5.21'],
  ['index.docker.io/etcd:3.5.21', 'docker.io/library/etcd:3.5.21'],
  ['localhost/etcd:3.5.21', 'localhost/etcd:3.5.21'],
  ['mirror:5000/etcd', 'mirror:5000/etcd:latest'],
])('containerd stores %s as %s', (image, stored) => expect(storedName(image)).toBe(stored))

test.each<[from: string, held: readonly string[], to: string]>([
  ['registry.k8s.io/etcd:3.5.21-0', [], 'registry.k8s.io/etcd:3.6.16-0'],
  ['registry.k8s.io/etcd:3.5.21-3', [], 'registry.k8s.io/etcd:3.6.16-0'],
  ['localhost:5000/etcd:v3.5.9', [], 'localhost:5000/etcd:v3.6.16'],
  ['quay.io/coreos/etcd:v3.5.9-arm64', [], 'quay.io/coreos/etcd:v3.6.16-arm64'],
  ['r.io/etcd:v3.5.9-eks-1-28-7', ['r.io/etcd:v3.6.16-eks-1-34-2'], 'r.io/etcd:v3.6.16-eks-1-34-2'],
  ['r.io/etcd:3.5.9-0', ['r.io/etcd:3.6.16-2', 'r.io/etcd:3.6.16-10'], 'r.io/etcd:3.6.16-10'],
  ['r.io/etcd:3.5.9-0', ['r.io/etcd:3.6.16-2', 'r.io/etcd:3.6.16-0'], 'r.io/etcd:3.6.16-0'],
  ['r.io/etcd:3.5.9-0', ['other.io/etcd:3.6.16-2', 'r.io/etcd:3.6.160-2'], 'r.io/etcd:3.6.16-0'],
  ['etcd:3.5.9-0', ['docker.io/library/etcd:3.6.16-1'], 'etcd:3.6.16-1'],
  [`r.io/etcd:3.5.9-0@${old}`, ['r.io/etcd:3.6.16-0'], `r.io/etcd:3.6.16-0@${fresh}`],
  [`r.io/etcd:3.5.9-0@${old}`, [], 'r.io/etcd:3.6.16-0'],
  [`r.io/etcd:3.6.16-1@${old}`, ['r.io/etcd:3.6.16-0'], `r.io/etcd:3.6.16-1@${old}`],
])('from %s, a host with %j goes to %s', (from, held, to) => {
  const images = held.map((name) => ({ name, digest: fresh }))
  expect(imageOfVersion(from, '3.6.16', images)).toBe(to)
})
