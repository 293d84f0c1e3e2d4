import { loadConfig } from '../../node/config/config.ts'
import { openHolding, openRecovery, proposeRecovery } from '../../node/recovery/recovery.ts'
import { recoveryBytes } from '../../primitives/recovery.ts'
import type { TestCluster } from './cluster.ts'
import { officeOf } from './governance.ts'

/** Of four stopped nodes the last two are given up; the first two are made to go on by themselves, from `height` or from the newest block of the first. */
export async function recovered(cluster: TestCluster, height?: number): Promise<void> {
  const { files } = cluster
  const hold = (i: number): ReturnType<typeof openHolding> => openHolding(loadConfig(files.members[i]!.config), files.genesis)
  const first = await hold(0)
  const presented = { certificates: [], logs: [{ node: 1, ...first.last }] }
  const statement = proposeRecovery(first, [1, 2], presented, height)
  await first.close()
  const offices = await Promise.all([1, 2, 3].map((member) => officeOf(cluster, member)))
  const signatures = offices.map(({ member, governance }) => ({ member, signature: governance.sign(recoveryBytes(files.chain, statement)) }))
  for (const i of [0, 1]) {
    const holding = await hold(i)
    await openRecovery(loadConfig(files.members[i]!.config), holding, { statement, signatures }, presented)
    await holding.close()
  }
}
