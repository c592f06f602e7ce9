import type { RemoteHost } from '../ssh/remote-host.ts'

/** Returns the contents of a file on a host, or undefined if it cannot be read. */
export async function readTextOnHost(host: RemoteHost, path: string): Promise<string | undefined> {
  const { code, stdout } = await host.exec({ reads: true, argv: ['cat', '--', path], privileged: true })
  return code === 0 ? stdout : undefined
}
