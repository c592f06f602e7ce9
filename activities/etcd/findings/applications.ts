import { list, message } from './finding.ts'

type Scopes = { readonly scopes: readonly string[] }

export const ofApplications = {
  'patroni-on-hold': message(
    'A restore has put a Patroni cluster on hold, and no server has its leader lock.',
    ({ scopes }: Scopes) =>
      `Patroni (${list(scopes)}) has had no leader since etcd was restored, because the server with all rows or the site's role could not be determined. Make sure that Patroni is running on every server. If one is gone for good, add -i primary=NAME to choose among the others.`,
  ),
  'patroni-undeclared': message(
    'Patroni uses the cluster, and the inventory does not list all of its servers.',
    ({
      scopes,
      servers,
      declared,
    }: Scopes & { readonly servers: readonly string[]; readonly declared: number }) =>
      `Patroni (${list(scopes)}) uses this cluster from ${list(servers)}, but the inventory lists ${declared || 'none'} of its servers. Add the host and path of each server's configuration file under after.patroni, so that runs keep etcd3.hosts up to date.`,
  ),
}
