// The modules that the policy commands load lazily. Separate imports would split the bundle into more files.
export { governs } from '../../dsl/policy/policy.ts'
export { ruleStatesOf } from '../../dsl/policy/rule-states.ts'
export { closureOf } from '../../dsl/policy/windows.ts'
