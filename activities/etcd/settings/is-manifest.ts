/** The reason why a manifest is not changed if the inventory names another service manager. */
export const notWritten =
  'It is the manifest of a static pod. The kubelet runs etcd from it, and restarts etcd whenever a file in that directory changes. Quorate does not change or stop such a member. It can inspect it (etcd-inspect) and back it up (etcd-backup). For everything else, write `service: { manager: static-pod }` under etcd in the inventory, and remove `config`.'

/** Returns true for a Kubernetes manifest in YAML or JSON. A configuration of etcd never has both of these keys. */
export function isManifest(text: string): boolean {
  const has = (key: string): boolean =>
    new RegExp(text.trimStart().startsWith('{') ? `"${key}"\\s*:` : `^["']?${key}["']?\\s*:`, 'm').test(text)
  return has('apiVersion') && has('kind')
}
