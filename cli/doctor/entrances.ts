import { once } from 'node:events'
import { request } from 'node:https'
import { connect, type Socket } from 'node:net'
import { connect as connectTls } from 'node:tls'
import { errorCodeOf } from '../../dsl/util/text.ts'
import type { InstallAnswers } from '../install/answers.ts'
import { uiPort } from '../install/services.ts'
import { type DoctorFinding, findingsOf } from './finding.ts'

const { ok, warning, problem, unknown } = findingsOf('services')

/** These requests send no secret, so the server's certificate does not matter. */
const anonymous = { host: '127.0.0.1', rejectUnauthorized: false }
const timeoutMs = 20_000

/** Connects to this machine's installation without credentials, which each of its ports must refuse. */
export async function checkEntrances({ url }: InstallAnswers): Promise<readonly DoctorFinding[]> {
  const { host, hostname, port } = new URL(url)
  const [temporal, direct, ui, site, named] = await Promise.all([
    // An HTTP/2 server speaks first. Source: RFC 9113, section 3.4.
    outcomeOf(connectTls({ ...anonymous, port: 7233, ALPNProtocols: ['h2'] }), 'data'),
    outcomeOf(connect({ host: anonymous.host, port: 8233 }), 'connect'),
    statusAt(uiPort, host),
    statusAt(Number(port || 443), host),
    statusAt(Number(port || 443), host, hostname),
  ])
  return [
    /CERTIFICATE_REQUIRED|BAD_CERTIFICATE/.test(temporal)
      ? ok('Temporal refuses clients without a certificate.')
      : /accepted|WRONG_VERSION/.test(temporal)
        ? problem(
            'Temporal accepts clients without a certificate.',
            'Restore "tls" with "requireClientAuth" in temporal.yaml.',
          )
        : unknown(`Temporal's TLS could not be checked (${temporal}).`, 'Start quorate-temporal.'),
    direct === 'accepted' || ui === 200
      ? problem(
          'The Temporal UI can be reached without a login.',
          'Run `quorate install` to load the firewall rules, which also close internal ports, and check "forward_auth" in the Caddyfile.',
        )
      : ui === 303
        ? ok('The Temporal UI requires the login.')
        : unknown(
            `The login of the Temporal UI could not be checked (${ui}).`,
            'Start quorate-proxy and quorate-console.',
          ),
    ...(named === site
      ? []
      : [
          warning(
            `From this host, ${url} does not lead to this console (${named}).`,
            'Check its DNS name and your firewall.',
          ),
        ]),
    site === 303
      ? ok('The console sends users to their identity provider. Only a login checks the client secret.')
      : problem(
          `The console cannot start a login (${site}).`,
          `Open ${url} for the reason. For a private CA, run \`quorate install --ca FILE\`.`,
        ),
  ]
}

const outcomeOf = (socket: Socket, event: string): Promise<string> =>
  once(socket, event, { signal: AbortSignal.timeout(timeoutMs) })
    .then(() => 'accepted', errorCodeOf)
    .finally(() => socket.destroy())

const statusAt = (port: number, host: string, address = anonymous.host) =>
  new Promise<number | string | undefined>((resolve) => {
    request(
      { ...anonymous, host: address, port, headers: { host }, signal: AbortSignal.timeout(timeoutMs) },
      (answer) => resolve(answer.resume().statusCode),
    )
      .on('error', (error) => resolve(errorCodeOf(error)))
      .end()
  })
