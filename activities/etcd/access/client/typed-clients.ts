import { AuthClient, ClusterClient, type ICallable, KVClient, MaintenanceClient } from 'etcd3'

/**
 * Returns the typed clients from the etcd3 package, which make a misspelled request field a compile error. Each call
 * goes through `send`, and `method` is the RPC name, such as `MemberAdd`. etcd3's own connections are not used, because
 * their calls cannot be cancelled or tunneled through SSH.
 */
export function typedClients(send: (method: string, request: object) => Promise<unknown>) {
  const callable: ICallable<unknown> = {
    exec: <Response>(_service: string, method: string, request: unknown) =>
      // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- callers check the response with a schema
      send(method.charAt(0).toUpperCase() + method.slice(1), Object(request)) as Promise<Response>,
    withConnection: () => Promise.reject(new Error('Streaming calls must use `Channel.stream`.')),
    markFailed: () => undefined,
    callOptionsFactory: undefined,
  }
  return {
    kv: new KVClient(callable),
    cluster: new ClusterClient(callable),
    maintenance: new MaintenanceClient(callable),
    auth: new AuthClient(callable),
  }
}
