import { S3Client, S3ServiceException } from '@aws-sdk/client-s3'
import { fromHttp } from '@aws-sdk/credential-provider-http'
import { fromTokenFile } from '@aws-sdk/credential-provider-web-identity'
import { fromInstanceMetadata } from '@smithy/credential-provider-imds'
import type { S3Bucket } from '../../../../dsl/inventory/backup-settings.ts'
import { isRecord } from '../../../../dsl/util/json.ts'
import { authorityHint, errorCodeOf, messageOf, oneLine } from '../../../../dsl/util/text.ts'
import { ActionError } from '../../../common/failure.ts'
import { resolveSecret } from '../../../common/redact/secret-value.ts'
import { secrets } from '../../../common/redact/secrets.ts'
import { addDigest, s3Transport } from './s3-transport.ts'

export function createS3Client(name: string, settings: S3Bucket, signal: AbortSignal): S3Client {
  const { region, endpoint, role, accessKey = '', secretKey = '', sessionToken } = settings
  const secret = (reference: string, key: string) =>
    resolveSecret(reference, `${key} of backup destination ${name}`)
  const readKeys = async () => ({
    accessKeyId: await secret(accessKey, 'accessKey'),
    secretAccessKey: await secret(secretKey, 'secretKey'),
    ...(sessionToken !== undefined && { sessionToken: await secret(sessionToken, 'sessionToken') }),
  })
  process.env['AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED'] ??= 'true'
  const client = new S3Client({
    region,
    ...(endpoint !== undefined && { endpoint, forcePathStyle: true }),
    credentials: role ? () => assumeRole(role, region) : readKeys,
    // Other S3 implementations reject the default checksums: https://github.com/aws/aws-sdk-js-v3/issues/6810.
    requestChecksumCalculation: 'WHEN_REQUIRED',
    responseChecksumValidation: 'WHEN_REQUIRED',
    ignoreConfiguredEndpointUrls: true,
    ...connecting(signal),
  })
  client.middlewareStack.add(
    (next) => (call) => {
      if (hasHeaders(call.request)) addDigest(call.request)
      return next(call)
    },
    { step: 'build' },
  )
  return client
}

/**
 * Forces legacy mode. Otherwise, the worker user's AWS configuration could make the SDK query the instance metadata
 * endpoint.
 */
const connecting = (signal: AbortSignal) =>
  ({ defaultsMode: 'legacy', requestHandler: s3Transport(signal) }) as const

const hasHeaders = (request: unknown): request is { headers: Record<string, string> } =>
  isRecord(request) && isRecord(request['headers'])

type Role = NonNullable<S3Bucket['role']>
type Credentials = Awaited<ReturnType<ReturnType<typeof fromHttp>>>

/** All buckets share the credentials of a role. */
const assumed = new Map<Role, Promise<Credentials>>()

/** The SDK requests new credentials five minutes before they expire. */
const renewalMs = 5 * 60_000

async function assumeRole(role: Role, region: string): Promise<Credentials> {
  const known = await assumed.get(role)?.catch(() => undefined)
  if (known && (known.expiration?.getTime() ?? 0) > Date.now() + renewalMs) return known
  const asked = providerOf(role, region)()
  assumed.set(role, asked)
  const credentials = await asked.catch((error: unknown) => {
    throw new ActionError(
      `Could not get role credentials for the worker's ${role}: ${oneLine(messageOf(error), 300)}`,
    )
  })
  for (const secret of [credentials.secretAccessKey, credentials.sessionToken])
    if (secret) secrets.add(`the role of the ${role}`, secret)
  return credentials
}

/** Source: AWS SDKs and Tools Reference Guide, "Standardized credential providers". */
function providerOf(role: Role, region: string): () => Promise<Credentials> {
  if (role === 'instance') return fromInstanceMetadata({ timeout: 2000, maxRetries: 1 })
  if (!process.env['AWS_WEB_IDENTITY_TOKEN_FILE']) return async () => fromHttp({ timeout: 2000 })()
  return fromTokenFile({ clientConfig: { region, ...connecting(new AbortController().signal) } })
}

export const httpStatusOf = (error: unknown): number =>
  error instanceof S3ServiceException ? (error.$metadata.httpStatusCode ?? 0) : 0

/** Describes why a request failed, as the final clause of a sentence. */
export function whyRequestFailed(cause: unknown): string {
  const code = errorCodeOf(cause)
  return cause instanceof S3ServiceException
    ? `the server returned ${httpStatusOf(cause)} ${cause.name} (${oneLine(cause.message, 200)}).${adviceFor[cause.name] ?? ''}`
    : `${oneLine(messageOf(cause), 200) || code}${authorityHint(code)}.`
}

const checkKeys = ' Check accessKey, secretKey and region in the inventory.'

const adviceFor: Readonly<Record<string, string>> = {
  InvalidAccessKeyId: checkKeys,
  SignatureDoesNotMatch: checkKeys,
  AuthorizationHeaderMalformed: checkKeys,
  PermanentRedirect: ' Correct the region in the inventory.',
  AccessDenied: ' Check the credentials and their permissions.',
  NoSuchBucket: ' Create the bucket or correct its name in the inventory.',
}
