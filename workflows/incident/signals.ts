import { defineSignal } from '@temporalio/workflow'
import type { Alert } from '../../dsl/alerts/alert.ts'
import type { IncidentOver } from '../contract/incident.ts'

/** Carries one delivery of alerts to a target's workflow, or all alerts that are still firing to an incident. */
export const alertsSignal = defineSignal<[readonly Alert[]]>('alerts')

export const overSignal = defineSignal<[IncidentOver]>('over')
