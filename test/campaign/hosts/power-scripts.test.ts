import { expect, test } from '@jest/globals'
import { checkScenario } from '../../hosts/power/check-scenario.ts'
import { scenarios } from '../../hosts/power/scenarios.ts'
import { describeOnHosts, describeOnKubeadm } from '../../hosts/world.ts'

const title = 'what a command has changed is on disk when it ends, in'

function testScenarios(onKubeadm: boolean): void {
  test.each(scenarios.filter(({ site }) => (site.kubeadm ?? false) === onKubeadm))(
    '$name',
    async (scenario) => expect(await checkScenario(scenario)).toEqual({ lost: [], notRun: [] }),
    1_800_000,
  )
}

describeOnHosts(title, () => testScenarios(false))
describeOnKubeadm(title, () => testScenarios(true))
