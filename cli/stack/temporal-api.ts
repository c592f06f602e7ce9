import { createRequire } from 'node:module'
import { join } from 'node:path'
import { Client, credentials, type ServiceError, status } from '@grpc/grpc-js'
import { z } from 'zod'
import { recordOf } from '../../dsl/util/json.ts'
import { messageOf } from '../../dsl/util/text.ts'
import { packageRoot } from '../../lab/layout.ts'

/**
 * Temporal's HTTP API, as its UI uses it, answered over gRPC. The routes are the `google.api.http` options of Temporal's
 * protocol. Source: https://github.com/googleapis/googleapis/blob/master/google/api/http.proto.
 */

export interface ApiRequest {
  readonly method: string
  readonly url: URL
  readonly body: string
  readonly signal: AbortSignal
}

export interface ApiResponse {
  readonly status: number
  readonly json: unknown
}

/** The parts of protobufjs that are used here. */
interface MessageType {
  readonly fields: Readonly<Record<string, Field | undefined>>
  encode(message: object): { finish(): Uint8Array }
  decode(bytes: Uint8Array): object
}

interface Field {
  readonly type: string
  readonly repeated: boolean
  readonly resolvedType: Partial<MessageType> | null
}

interface Method {
  readonly name: string
  readonly parsedOptions?: readonly Readonly<Record<string, unknown>>[]
  readonly resolvedRequestType: MessageType
  readonly resolvedResponseType: MessageType
}

interface Protocol {
  resolveAll(): { lookupService(name: string): { readonly methodsArray: readonly Method[] } }
}

interface ProtoJson {
  fromJson(type: MessageType, json: unknown, options: { ignoreUnknownFields: boolean }): object
  toJson(type: MessageType, message: object): unknown
}

const services = [
  'temporal.api.workflowservice.v1.WorkflowService',
  'temporal.api.operatorservice.v1.OperatorService',
]

/** Longer than the server holds a long poll, for which it requires a deadline. */
const DEADLINE_MS = 70_000

export function openTemporalApi(address: string) {
  // protobufjs converts only types of its own copy, and npm installs several.
  const protocolFile = createRequire(join(packageRoot(), 'package.json')).resolve('@temporalio/proto')
  const load = createRequire(protocolFile)
  const protocol: Protocol = load(protocolFile)
  const protoJson: ProtoJson = load('protobufjs/ext/protojson')
  const routes = routesOf(protocol)
  const options = { 'grpc.enable_http_proxy': 0, 'grpc.max_receive_message_length': -1 }
  const client = new Client(address, credentials.createInsecure(), options)
  return {
    async answer(request: ApiRequest): Promise<ApiResponse> {
      const { url, signal } = request
      const route = routes.find(({ verb, pattern }) => verb === request.method && pattern.test(url.pathname))
      if (route === undefined) return failure(status.NOT_FOUND, 'Not Found')
      const { resolvedRequestType: input, resolvedResponseType: output } = route.method
      let bytes: Uint8Array
      try {
        const message = protoJson.fromJson(input, fieldsOf(route, request), { ignoreUnknownFields: true })
        bytes = input.encode(message).finish()
      } catch (error) {
        return failure(status.INVALID_ARGUMENT, messageOf(error))
      }
      const [error, reply] = await call(client, route.rpc, Buffer.from(bytes), signal)
      if (error) return failure(error.code, error.details)
      return { status: 200, json: protoJson.toJson(output, output.decode(reply ?? new Uint8Array())) }
    },
    close: () => client.close(),
  }
}

const same = (bytes: Buffer): Buffer => bytes

const call = (client: Client, rpc: string, message: Buffer, signal: AbortSignal) =>
  new Promise<[ServiceError | null, Buffer | undefined]>((done) => {
    const options = { deadline: Date.now() + DEADLINE_MS }
    const sent = client.makeUnaryRequest(rpc, same, same, message, options, (error, reply) =>
      done([error, reply]),
    )
    signal.addEventListener('abort', () => sent.cancel(), { once: true })
  })

type Route = ReturnType<typeof routesOf>[number]

const binding = z.object({ get: z.string(), post: z.string(), delete: z.string() }).partial()

/** Lists the routes with the fewest variables first, so that a fixed path wins over a variable. */
function routesOf(protocol: Protocol) {
  const root = protocol.resolveAll()
  const all = services.flatMap((service) =>
    root.lookupService(service).methodsArray.flatMap((method) =>
      (method.parsedOptions ?? [])
        .map((option) => recordOf(option['(google.api.http)']))
        .flatMap((rule) => [rule, rule['additional_bindings'] ?? []].flat())
        .flatMap((rule) => Object.entries(binding.parse(rule)))
        .map(([verb, template = '']) => ({
          method,
          rpc: `/${service}/${method.name}`,
          verb: verb.toUpperCase(),
          pattern: new RegExp(`^${template.replaceAll(/\{.*?\}/g, '([^/]+)')}$`),
          variables: Array.from(template.matchAll(/\{(.*?)\}/g), ([, name = '']) => name),
        })),
    ),
  )
  return all.toSorted((one, other) => one.variables.length - other.variables.length)
}

/** Returns the request message as JSON: the body, the query parameters and the variables of the path. */
function fieldsOf({ method, pattern, variables }: Route, { url, body }: ApiRequest): object {
  const values = pattern.exec(url.pathname)?.slice(1) ?? []
  const inPath = variables.map((name, at) => [name, decodeURIComponent(values[at] ?? '')] as const)
  return [...url.searchParams, ...inPath].reduce(
    (fields, [name, value]) => withField(fields, method.resolvedRequestType, name.split('.'), value),
    recordOf(JSON.parse(body || '{}')),
  )
}

/** Sets a nested field, such as `execution.workflow_id`. Ignores a name that the message does not have. */
function withField(
  json: Readonly<Record<string, unknown>>,
  { fields = {} }: Partial<MessageType>,
  [first = '', ...rest]: readonly string[],
  text: string,
): Readonly<Record<string, unknown>> {
  const name = first.replaceAll(/_(.)/g, (_, letter: string) => letter.toUpperCase())
  const field = Object.hasOwn(fields, name) ? fields[name] : undefined
  if (field === undefined) return json
  if (rest.length > 0)
    return { ...json, [name]: withField(recordOf(json[name]), field.resolvedType ?? {}, rest, text) }
  const isEnumNumber = field.resolvedType !== null && /^\d+$/.test(text)
  const value = field.type === 'bool' ? text === 'true' : isEnumNumber ? Number(text) : text
  return { ...json, [name]: field.repeated ? [json[name] ?? [], value].flat() : value }
}

const failure = (code: status, message: string): ApiResponse => ({
  status: httpStatuses[code] ?? 500,
  json: { code, message },
})

/** Source: https://github.com/googleapis/googleapis/blob/master/google/rpc/code.proto. */
const httpStatuses: Partial<Record<status, number>> = {
  [status.INVALID_ARGUMENT]: 400,
  [status.DEADLINE_EXCEEDED]: 504,
  [status.NOT_FOUND]: 404,
  [status.ALREADY_EXISTS]: 409,
  [status.PERMISSION_DENIED]: 403,
  [status.RESOURCE_EXHAUSTED]: 429,
  [status.FAILED_PRECONDITION]: 400,
  [status.ABORTED]: 409,
  [status.OUT_OF_RANGE]: 400,
  [status.UNIMPLEMENTED]: 501,
  [status.UNAVAILABLE]: 503,
}
