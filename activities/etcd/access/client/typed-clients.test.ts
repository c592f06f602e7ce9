import { expect, test } from '@jest/globals'
import { loadEtcdMethods } from './proto.ts'
import { typedClients } from './typed-clients.ts'

const methods = loadEtcdMethods()

test('a request reaches the protocol under its name there, and a misspelt field does not compile', async () => {
  const sent: string[] = []
  const { cluster } = typedClients(async (method, request) => {
    sent.push(methods.get(method)?.requestSerialize(request).toString('hex') ?? 'no such method')
  })
  await cluster.memberAdd({ isLearner: true })
  // @ts-expect-error -- the encoder would drop the field, and etcd would add a voting member
  await cluster.memberAdd({ islearner: true })
  expect(sent).toEqual(['1001', ''])
})

test('a status has the fields of etcd3 and those of etcd 3.6', () => {
  const text = (field: number, value: string) => [field * 8 + 2, value.length, ...Buffer.from(value)]
  const status = methods
    .get('Status')
    ?.responseDeserialize(Buffer.from([...text(2, '3.6.16'), ...text(11, '3.6.0')]))
  expect(status).toMatchObject({ version: '3.6.16', storageVersion: '3.6.0', dbSizeQuota: '0' })
})
