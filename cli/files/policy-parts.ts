// What the policy commands load when they run. Separate imports would split the bundle into more files.
export { governs } from '../../dsl/policy/policy.ts'
export { ruleStatesOf } from '../../dsl/policy/rule-states.ts'
export { closureOf } from '../../dsl/policy/windows.ts'
