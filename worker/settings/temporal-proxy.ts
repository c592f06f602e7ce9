import type { NativeConnectionOptions } from '@temporalio/worker'
import { proxyUrl } from '../../activities/common/http/proxy.ts'
import { proxyForGrpc } from '../../dsl/util/proxy.ts'

/** Returns the proxy option, because the SDK's native connection does not read the proxy from the environment. */
export function proxyOption(address: string): Pick<NativeConnectionOptions, 'proxy'> {
  const given = proxyForGrpc(address, process.env)
  if (given === undefined) return {}
  const { hostname, port, username, password } = proxyUrl(given)
  const basicAuth = { username: decodeURIComponent(username), password: decodeURIComponent(password) }
  return {
    proxy: {
      type: 'http-connect',
      targetHost: `${hostname}:${port || 80}`,
      ...(username !== '' && { basicAuth }),
    },
  }
}
