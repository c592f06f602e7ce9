import { defineSignal } from '@temporalio/workflow'
import type { Alert } from '../../dsl/alerts/alert.ts'
import type { IncidentOver } from '../contract/incident.ts'

/** To the workflow of a target: the alerts of one delivery. To an incident: all of its alerts that still fire. */
export const alertsSignal = defineSignal<[readonly Alert[]]>('alerts')

export const overSignal = defineSignal<[IncidentOver]>('over')
