import { message, sentences } from './finding.ts'

type Compared = Readonly<Record<'host' | 'expected' | 'seen' | 'hint', string>>

const differs = (means: string) =>
  message(means, ({ host, expected, seen, hint }: Compared) =>
    sentences(
      `${host ? `On ${host} the` : 'The'} inventory expects ${expected}. Found: ${seen.replace(/\.$/, '')}.`,
      hint,
    ),
  )

/** What `quorate inventory check` finds besides the answers of the members. */
export const ofInventory = {
  'inventory-unchecked': differs('A host, its service, its configuration or the members could not be read.'),
  'inventory-host-differs': differs('A host lacks a program or a directory, or would end the jobs of a run.'),
  'inventory-spare-in-use': differs('A spare has data, or etcd runs there.'),
  'inventory-member-differs': differs(
    'The service, the data or the version on the host of a member is another one.',
  ),
  'inventory-setting-differs': differs('The configuration of a member has another name, URL or directory.'),
  'inventory-certificate': differs('A certificate is not accepted, or expires within two weeks.'),
  'inventory-host-left-out': differs('The inventory lists a host that the cluster continued without.'),
}
