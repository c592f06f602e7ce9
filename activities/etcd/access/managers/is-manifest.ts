/** Explains why Quorate refuses to edit a manifest when the inventory specifies a different service manager. */
export const notWritten =
  'This file is a static pod manifest. The kubelet runs etcd from it and restarts etcd whenever a file in that directory changes. With the current inventory, Quorate can inspect this member (etcd-inspect) and back it up (etcd-backup), but cannot change or stop it. To enable all other operations, set `service: { manager: static-pod }` under etcd in the inventory and remove `config`.'

/** Returns true for a Kubernetes manifest in YAML or JSON. An etcd configuration file never has both of these keys. */
export function isManifest(text: string): boolean {
  const has = (key: string): boolean =>
    new RegExp(text.trimStart().startsWith('{') ? `"${key}"\\s*:` : `^["']?${key}["']?\\s*:`, 'm').test(text)
  return has('apiVersion') && has('kind')
}
