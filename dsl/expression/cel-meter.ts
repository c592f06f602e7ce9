import type { ASTNode } from '@marcbachmann/cel-js'
import { everyNode, loopBody } from './cel-tree.ts'
import { functionsByName } from './functions/all.ts'
import { mapEntries, reserveList, reserveText, spend, spendOn } from './functions/work.ts'

/**
 * Instruments a checked expression to measure its cost. The cel-js 8.0.0 checker gives each operator, call and loop
 * a `handle` function, whose first arguments are the evaluated operands. Its type declarations omit this.
 */
export function meter(root: ASTNode): void {
  for (const node of everyNode(root)) {
    const body = loopBody(node)
    if (body !== undefined) meterLoop(node, body)
    else if (node.op === 'call' || node.op === 'rcall') meterCall(node, node.args[0])
    else if (node.op === '+') meterOperator(node, spendOnSum)
    else if (node.op === '-') before(node, () => undefined)
    else if (node.op === 'in') meterOperator(node, spendOnSearch)
    else if (comparisons.has(node.op)) meterOperator(node, spendOnComparison)
  }
}

/** In Temporal's sandbox, reading a global is slower than most operators. */
const { isArray } = Array

const comparisons: ReadonlySet<string> = new Set(['==', '!=', '<', '<=', '>', '>='])

/** In cel-js, a call costs as much as this many operators, because the overload is looked up each time. */
const stepsPerCall = 15
const stepsPerRound = 4

/** Meters a loop. `sortedBy` has no `handle` and meters itself. */
function meterLoop(node: ASTNode, body: readonly ASTNode[]): void {
  const steps = stepsOf(body)
  const loop: unknown = Reflect.get(Object(Reflect.get(node, 'meta')), 'alternate')
  before(Object(loop), (items) => {
    const count = isArray(items) ? items.length : mapEntries(Object(items)).length
    spend(count * steps)
  })
}

/** Returns the cost of one loop iteration in steps, excluding the extra cost of large operands. */
export const stepsOf = (body: readonly ASTNode[]): number =>
  body
    .flatMap(everyNode)
    .reduce(
      (sum, { op }) => sum + (op === 'call' || op === 'rcall' || op === 'map' ? stepsPerCall : 1),
      stepsPerRound,
    )

function meterCall(node: ASTNode, name: string): void {
  const { cost = spendOn, instead } = functionsByName.get(name) ?? {}
  if (instead !== undefined) Reflect.set(node, 'handle', instead)
  before(node, (operand) => {
    const values: readonly unknown[] = isArray(operand) ? operand : []
    values.forEach(spendOnType)
    cost(values)
  })
}

function meterOperator(node: ASTNode, cost: (left: unknown, right: unknown) => void): void {
  before(node, (left, right) => {
    spendOnType(left)
    spendOnType(right)
    cost(left, right)
  })
}

/** Charges for a type lookup: cel-js determines an operand's type by recursing into its first item. */
function spendOnType(value: unknown): void {
  if (typeof value !== 'object' || value === null) return
  spend(3)
  if (isArray(value)) return spendOnType(value[0])
  if (value instanceof Map) return spendOnType(value.values().next().value)
  if (ArrayBuffer.isView(value)) return
  const values = Object.values(value)
  spend(values.length)
  spendOnType(values[0])
}

function before(node: object, count: (first: unknown, second: unknown) => void): void {
  const handle: unknown = Reflect.get(node, 'handle')
  if (typeof handle !== 'function') return
  Reflect.set(node, 'handle', (first: unknown, second: unknown, third: unknown, fourth: unknown): unknown => {
    count(first, second)
    return recognisable(handle(first, second, third, fourth))
  })
}

const Time = Date

/**
 * Makes a timestamp recognizable to cel-js, which tests `constructor === Date`. Temporal's sandbox replaces `Date` with
 * a function that returns instances of the original `Date`. Source: `overrideGlobals` in @temporalio/workflow.
 */
function recognisable(value: unknown): unknown {
  const isTime = typeof value === 'object' && value instanceof Time
  return isTime && value.constructor !== Time
    ? Object.defineProperty(value, 'constructor', { value: Time })
    : value
}

function spendOnSum(left: unknown, right: unknown): void {
  if (typeof left === 'bigint' || typeof left === 'number') return
  if (typeof left === 'string' && typeof right === 'string') reserveText(left.length + right.length)
  else if (isArray(left) && isArray(right)) reserveList(left.length + right.length)
  else spendOn([left, right])
}

/** Charges for a comparison, which stops at the end of the shorter string, or at once for a number, bool or null. */
function spendOnComparison(left: unknown, right: unknown): void {
  if (typeof left === 'string' && typeof right === 'string')
    spendOn(left.length < right.length ? left : right)
  else if (typeof left === 'object' && typeof right === 'object' && left !== null && right !== null)
    spendOn([left, right])
}

function spendOnSearch(wanted: unknown, within: unknown): void {
  if (!isArray(within)) return spendOn(wanted)
  spend(within.length / 2)
  if (typeof wanted === 'object' || (typeof wanted === 'string' && wanted.length > 64))
    for (const item of within) spendOnComparison(wanted, item)
}
