/** Tells a patient's ordinary records from her sensitive ones, by the ledger's present labels. */
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import type { Labelled } from '../../primitives/calls/directives/condition-bits.ts'
import { isWithinConfidentiality } from '../../primitives/calls/labels.ts'
import { passesWithLinks } from '../../primitives/calls/charts/link-needs.ts'
import { decodeFlags } from '../../primitives/calls/charts/pack-labels.ts'
import type { MergedCharts } from '../../primitives/calls/charts/record-links.ts'
import type { ChartResource } from '../charts/types.ts'
import type { Client } from '../create-client.ts'
import { recordLabels } from '../directives/record-labels.ts'

const isOrdinary = ({ labels, at }: Labelled): boolean =>
  isWithinConfidentiality(decodeFlags(labels.flags[at]!).confidentiality, 'N')

/** Whether a record is ordinary, or undefined if no client can see the label of its version. */
async function labelReader(
  clients: readonly Client[],
  resources: readonly ChartResource[],
  patients: readonly Uint8Array[] = [],
): Promise<(resource: ChartResource) => boolean | undefined> {
  const lists = await Promise.all(
    clients.map(async (client, position) => {
      const account = client.signer()
      const patient = patients[position] ?? account.id
      const own = resources.find(({ subject }) => equalBytes(subject, patient))
      if (own === undefined) return []
      const at = { patient, account, member: own.source.member, tags: undefined }
      return [...(await recordLabels(client, at))]
    }),
  )
  const labels = lists.flat()
  const byRecord = new Map(labels)
  const charts = new Set(labels.flatMap(([, { linked }]) => linked?.chart ?? []))
  const others: MergedCharts = (own) => [...charts].filter((each) => each !== own)
  return ({ record, version }) => {
    const found = byRecord.get(toHex(record))
    if (found?.version !== version) return undefined
    return found.linked ? passesWithLinks(found.linked, others, isOrdinary) : isOrdinary(found)
  }
}

/**
 * Each client signs as one of her accounts. A record whose label none can see counts as sensitive.
 * So does the original of a sensitive record, and a file or drug that only such records cite.
 */
export async function ordinaryResources(
  clients: readonly Client[],
  resources: readonly ChartResource[],
): Promise<ChartResource[]> {
  return resources.filter(await labelReader(clients, resources))
}

/** Only the records that the ledger shows to be sensitive. A descriptor may have an older level. */
export async function sensitiveResources(
  clients: readonly Client[],
  resources: readonly ChartResource[],
  /** For a representative: the account that each client acts for. */
  patients?: readonly Uint8Array[],
): Promise<ChartResource[]> {
  const isKnownOrdinary = await labelReader(clients, resources, patients)
  return resources.filter((each) => isKnownOrdinary(each) === false)
}

/** As many records as `chart_ordinary` takes. */
const ASKED_MAX = 1024

export interface HeldRecords {
  readonly subject: Uint8Array
  /** `PATRQT` for the patient, and `PWATRNY` for a representative. */
  readonly purpose: 'PATRQT' | 'PWATRNY'
  /** Records of that account. */
  readonly resources: readonly ChartResource[]
}

/**
 * Keeps the records that are ordinary by their descriptors and by the ledger's present labels. It
 * asks a node about these records alone, opens none, and makes no audit entry.
 */
export async function ordinaryAmong(
  client: Client,
  { subject, purpose, resources }: HeldRecords,
): Promise<ChartResource[]> {
  const candidates = resources.filter(({ descriptor }) =>
    isWithinConfidentiality(descriptor.confidentiality ?? 'N', 'N'),
  )
  const kept: ChartResource[] = []
  for (let from = 0; from < candidates.length; from += ASKED_MAX) {
    const asked = candidates.slice(from, from + ASKED_MAX)
    const { ordinary } = await client.callSigned('chart_ordinary', {
      subject: toHex(subject),
      purpose,
      records: asked.map(({ record, version, section }) => ({
        record: toHex(record),
        version,
        section,
      })),
      consistency: 'linearizable',
    })
    kept.push(...asked.filter((_, at) => ordinary[at] === true))
  }
  return kept
}
