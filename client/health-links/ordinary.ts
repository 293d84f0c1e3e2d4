/** Tells a patient's ordinary records from her sensitive ones, by the ledger's present labels. */
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { isWithinConfidentiality } from '../../primitives/calls/labels.ts'
import { decodeFlags } from '../../primitives/calls/pack-labels.ts'
import type { ChartResource } from '../charts/types.ts'
import type { Client } from '../create-client.ts'
import { recordLabels } from '../directives/record-labels.ts'

/** Each client signs as one of her accounts. A record whose label none can see counts as sensitive. */
export async function ordinaryResources(
  clients: readonly Client[],
  resources: readonly ChartResource[],
): Promise<ChartResource[]> {
  const lists = await Promise.all(
    clients.map(async (client) => {
      const account = client.signer()
      const own = resources.find(({ subject }) => equalBytes(subject, account.id))
      if (own === undefined) return []
      const at = { patient: account.id, account, member: own.source.member, tags: undefined }
      return [...(await recordLabels(client, at))]
    }),
  )
  const byRecord = new Map(lists.flat())
  return resources.filter(({ record, version }) => {
    const found = byRecord.get(toHex(record))
    if (found?.version !== version) return false
    return isWithinConfidentiality(decodeFlags(found.labels.flags[found.at]!).confidentiality, 'N')
  })
}
