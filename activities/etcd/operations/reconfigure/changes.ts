import { parseChanges } from '../../config/formats/changes.ts'

/** Parses the settings to change in a running cluster. */
export const readChanges = (texts: readonly string[]) => parseChanges(texts, fixed)

const identity = 'it identifies the member and its data'
const addresses = 'addresses are managed through the member list and the inventory'
const forming = 'it is only used when a cluster is created'

/** The settings that cannot be changed, with the reason. */
const fixed: Readonly<Record<string, string>> = {
  name: identity,
  'data-dir': identity,
  'wal-dir': identity,
  'config-file': 'the inventory specifies the location of the configuration',
  'listen-peer-urls': addresses,
  'listen-client-urls': addresses,
  'initial-advertise-peer-urls': addresses,
  'advertise-client-urls': addresses,
  'initial-cluster': forming,
  'initial-cluster-state': forming,
  'initial-cluster-token': forming,
  discovery: forming,
  'discovery-token': forming,
  'discovery-endpoints': forming,
  'discovery-srv': forming,
  'force-new-cluster': 'it creates a single-member cluster and removes all other members',
}
