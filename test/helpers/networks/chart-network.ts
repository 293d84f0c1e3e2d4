// A network of node processes with SDK clients for its institutions and people. It runs no custodian.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { institutionAccount, keysFromSeeds } from '../../../client/account.ts'
import { certifyAttribute, enrolAccount, grantConsent } from '../../../client/actions/index.ts'
import { chainFromGenesis } from '../../../client/chain.ts'
import { createClient } from '../../../client/create-client.ts'
import { fallback } from '../../../client/transports/fallback.ts'
import { http } from '../../../client/transports/http.ts'
import { readGenesis } from '../../../host/genesis-file.ts'
import { systemRandom } from '../../../host/system.ts'
import { readKeys } from '../../../keystore/keys.ts'
import { createTagDictionary } from '../../../privacy/tags.ts'
import { startProcesses } from '../dev.ts'
import { testDirectory } from '../directory.ts'

export const DETAILS = { who: 'Dr Rao', device: 'ward 3', reason: 'follow-up' }

export async function startChartNetwork(t, count = 4, start = startProcesses) {
  const cluster = await start(testDirectory(t), count)
  const chain = chainFromGenesis(readGenesis(cluster.genesis))
  const transports = []
  t.teardown(async () => {
    await Promise.all(transports.map((transport) => transport.close()))
    await cluster.stop()
  })

  /** Asks the node of `member` first. */
  const clientOf = (account, member = 1) => {
    const urls = cluster.nodes.map(({ rpc }) => rpc)
    const transport = fallback([...urls.splice(member - 1, 1), ...urls].map((url) => http(url)))
    transports.push(transport)
    return createClient({ transport, chain, account })
  }

  const institutions = await Promise.all(
    cluster.nodes.map(async ({ id, folder }) => {
      const passphrase = readFileSync(join(folder, 'passphrase'), 'utf8').trim()
      const { sign, seal } = await readKeys(join(folder, 'operator.json'), 'operator', passphrase)
      return clientOf(institutionAccount(chain.id, id, sign, seal), id)
    }),
  )

  /** A clinician is certified as a physician. */
  const enrol = async (member, kind) => {
    const keys = keysFromSeeds(systemRandom.bytes(32), systemRandom.bytes(32))
    const institution = institutions[member - 1]
    const { account: id } = await enrolAccount(institution, { kind, keys })
    if (kind === 'clinician') {
      const role = {
        account: id,
        attribute: 'role',
        value: 'physician',
        untilMs: Date.now() + 86_400_000,
      }
      await certifyAttribute(institution, role)
    }
    return {
      id,
      client: clientOf({ id, ...keys }, member),
      tags: createTagDictionary(systemRandom.bytes(32)),
    }
  }

  const grant = (patient, grantee, choices = {}) =>
    grantConsent(
      patient.client,
      { grantee: { account: grantee.id }, purposes: ['TREAT'], days: 30, ...choices },
      patient.tags,
    )

  return { cluster, chain, institutions, clientOf, enrol, grant }
}
