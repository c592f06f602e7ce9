import { Document } from 'yaml'
import { isJsonList, isJsonMap, type Json, type Values, listIn } from '../util/json.ts'

/** The maximum length of a map that is written on one line. */
const longestFlow = 100

/** Serializes a map as block YAML. Short nested maps and all lists of scalars are written on one line. */
export const blockYaml = (map: Values): string => blockLines(map).join('\n')

/** Serializes a value as single-line YAML. */
export function flowYaml(value: Json): string {
  if (isJsonList(value)) return `[${value.map(flowYaml).join(', ')}]`
  if (!isJsonMap(value)) return scalarYaml(value)
  const entries = Object.entries(value).map(([key, item]) => `${scalarYaml(key)}: ${flowYaml(item)}`)
  return entries.length === 0 ? '{}' : `{ ${entries.join(', ')} }`
}

/** Serializes a scalar, quoting it as needed for use inside a flow collection. */
const scalarYaml = (value: null | boolean | number | string): string =>
  new Document([value]).toString({ lineWidth: 0, collectionStyle: 'flow' }).trim().slice(2, -2)

function blockLines(map: Values): readonly string[] {
  return Object.entries(map).flatMap(([key, value]) => {
    const name = `${scalarYaml(key)}:`
    const flow = flowYaml(value)
    if (isFlat(value) && (!isJsonMap(value) || flow.length <= longestFlow)) return [`${name} ${flow}`]
    const lines = isJsonMap(value) ? blockLines(value) : listIn(value).map((item) => `- ${flowYaml(item)}`)
    return [name, ...lines.map((line) => `  ${line}`)]
  })
}

/** True for a scalar or a list of scalars, and for a map of such values. */
const isFlat = (value: Json): boolean =>
  isJsonMap(value) ? Object.values(value).every(isPlain) : isPlain(value)

const isPlain = (value: Json): boolean => !isJsonMap(value) && listIn(value).every(isScalar)

const isScalar = (value: Json): boolean => !isJsonMap(value) && !isJsonList(value)
