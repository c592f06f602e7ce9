// Lenient accessors for the mocked results in runbook tests, which can omit any field.
import type { Json } from '../../dsl/program/program.ts'
import { isJsonList, isJsonMap, type Values } from '../../dsl/util/json.ts'

export const fieldsOf = (value: Json = null): Values => (isJsonMap(value) ? value : {})

export const listOf = (value: Json = null): readonly Json[] => (isJsonList(value) ? value : [])

export const textOf = (value: Json = null): string => (typeof value === 'string' ? value : '')
