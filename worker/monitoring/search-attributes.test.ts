import { expect, test } from '@jest/globals'
import { searchAttributes, advice } from './search-attributes.ts'

test.each([
  [
    'a server of one’s own',
    ['default', 'temporal.example.com:7233'],
    /: temporal operator search-attribute create --namespace default --name QuorateCluster --type Keyword --name/,
  ],
  [
    'Temporal Cloud',
    ['prod.a2dd6', 'prod.a2dd6.tmprl.cloud:7233'],
    /: tcld namespace search-attributes add --namespace prod\.a2dd6 --search-attribute QuorateCluster=Keyword --search-attribute .* https:\/\/cloud\.temporal\.io\)$/,
  ],
  [
    'Temporal Cloud by an API key',
    ['prod.a2dd6', 'us-east-1.aws.api.temporal.io:7233'],
    /: tcld namespace search-attributes add /,
  ],
] as const)('search attributes that are missing: %s', (_where, [namespace, address], says) => {
  expect(advice(namespace, address, new Error('not allowed'))).toMatch(says)
})

// A mock of Temporal Cloud, which cannot run here: https://docs.temporal.io/search-attribute.
test.each([
  [[], true],
  [['QuorateBy'], false],
])(
  'without the operator service, queries tell whether the attributes exist (missing: %j)',
  async (missing: string[], known) => {
    const denied = () => Promise.reject(new Error('Request unauthorized.'))
    const countWorkflowExecutions = async ({ query }: { query: string }) => {
      if (missing.some((name) => query.includes(name))) throw new Error('invalid search attribute')
    }
    const connection = {
      operatorService: { listSearchAttributes: denied, addSearchAttributes: denied },
      workflowService: { countWorkflowExecutions },
    }
    const attributes = searchAttributes(connection as never, {
      namespace: 'ops',
      address: 'ops.tmprl.cloud:7233',
    })
    expect([await attributes.known(), (await attributes.register()) === undefined]).toEqual([known, known])
  },
)
