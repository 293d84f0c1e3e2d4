// A large chart reads the same while its keeper is away, and a successor proposes its records.
import assert from 'node:assert/strict'
import { startCustodian } from '../../../cli/demo/start-custodian.ts'
import { startNode } from '../../../cli/devnet/dev-network.ts'
import { allReady } from '../../../cli/devnet/ready.ts'
import { candidatesScene, range, RESTRICTED } from '../../gateway/fhir-read/candidates-scene.ts'
import { comparable } from '../../gateway/fhir-read/keeper-feed.ts'

const READY_MS_MAX = 120_000

/** Gives the keeper a chart that member 1 reads. The network needs four members, so that one can stop. */
export async function startKeptChart(t, net, keeper: number) {
  const { startGateway, unlisted, newPatient } = await candidatesScene(t, net)
  const { nodes, custodians, directory } = net.network
  const { id, observation, add } = await newPatient(keeper)
  const measured = (n) => ({ ...observation(n), valueQuantity: { value: n } })
  await add([...range(30).map(measured), { ...measured(30), meta: RESTRICTED }])

  const READS = {
    latest: (gateway) => gateway.search(`Observation?patient=${id}&_sort=-date&_count=10`, 1),
    summary: async (gateway) => comparable(await gateway.get(`Patient/${id}/$summary`)),
  }
  async function readShort() {
    const found = {}
    for (const [name, read] of Object.entries(READS))
      await unlisted(async (gateway) => (found[name] = await read(gateway)))
    return found
  }
  const expected = await readShort()
  assert.equal(expected.latest[0].total, 30)

  async function checkListed(t, when: string): Promise<void> {
    for (const [name, read] of Object.entries(READS)) {
      const gateway = startGateway()
      t.same(await read(gateway), expected[name], `${name} is the same ${when}`)
      t.same([gateway.count('keeper_ask'), gateway.probe.hasListed], [1, true], 'by a listing')
    }
  }

  async function testOutages(t): Promise<void> {
    const at = keeper - 1
    await nodes[at].child.stop()
    await checkListed(t, 'without the node')
    await custodians[at].stop()
    await checkListed(t, 'without the node and the custodian')
    nodes[at] = await startNode(keeper, nodes[at].name, directory, undefined, true, net.launch)
    assert.ok(await allReady(nodes, READY_MS_MAX))
    await checkListed(t, 'without the custodian')
    custodians[at] = await startCustodian(net.folderOf(keeper), undefined, net.launch)
  }

  const testProposals = async (t) => t.same(await readShort(), expected)
  return { testOutages, testProposals }
}
