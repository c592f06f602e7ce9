import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { beforeAll, expect, test } from '@jest/globals'
import { parse } from 'yaml'
import { alertRulesSchema } from '../../dsl/alerts/rules.ts'
import type { Catalogue } from '../../dsl/program/action-spec.ts'
import type { Program } from '../../dsl/program/program.ts'
import { loadActionSpecs } from '../action-specs.ts'
import { loadLocalRunbooks } from '../files/runbook-files.ts'
import { ruleProblems } from './check-rules.ts'

let programs: ReadonlyMap<string, Program>
let catalogue: Catalogue
beforeAll(async () => {
  const found = await loadLocalRunbooks({})
  programs = new Map(found.flatMap(({ name, compiled }) => (compiled.ok ? [[name, compiled.value]] : [])))
  catalogue = await loadActionSpecs({})
})

const problemsOf = (rule: object) =>
  ruleProblems(alertRulesSchema.parse({ rules: [{ match: { a: 'b' }, ...rule }] }), programs, catalogue)

test('of the library, only these may start without a person', () => {
  const names = [...programs.keys()].filter((name) => name.includes('-') && !name.includes('.'))
  expect(names.filter((name) => problemsOf({ unattended: [name] }).length === 0).toSorted()).toEqual([
    'cluster-diagnose',
    'etcd-backup',
    'etcd-backup-drill',
    'etcd-inspect',
    'etcd-key-history',
    'etcd-maintenance',
    'etcd-rolling-restart',
    'etcd-start-members',
  ])
})

test.each([
  [{ unattended: ['etcd-recover'] }, 'recovers a cluster'],
  [{ unattended: ['etcd-remove-member'] }, 'could cause the loss of a member or data'],
  [{ runbook: 'etcd-bakcup' }, 'Did you mean "etcd-backup"?'],
  [{ runbook: 'etcd-backup', inputs: { prun: false } }, 'has no input "prun"'],
  [{ runbook: 'etcd-backup-drill' }, 'requires the input "host"'],
])('%j', (rule, problem) => {
  expect(problemsOf(rule)).toEqual([expect.stringContaining(problem)])
})

test('the rules of the page are right', () => {
  const page = readFileSync(resolve(__dirname, '../../docs/how-to/alerts.md'), 'utf8')
  const rules = alertRulesSchema.parse(parse(/```yaml\n(# yaml-language.*?)```/s.exec(page)?.[1] ?? ''))
  expect([rules.rules.length, ruleProblems(rules, programs, catalogue)]).toEqual([3, []])
})
