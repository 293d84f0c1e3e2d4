/** Tells a patient's ordinary records from her sensitive ones, by the ledger's present labels. */
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import type { Labelled } from '../../primitives/calls/directives/condition-bits.ts'
import { isWithinConfidentiality } from '../../primitives/calls/labels.ts'
import { passesWithLinks } from '../../primitives/calls/charts/link-needs.ts'
import { decodeFlags } from '../../primitives/calls/charts/pack-labels.ts'
import type { MergedCharts } from '../../primitives/calls/charts/record-links.ts'
import type { ChartResource } from '../charts/types.ts'
import type { Client } from '../create-client.ts'
import { recordLabels, type RecordLabels } from '../directives/record-labels.ts'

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
  return testOfLabels(lists.flat())
}

function testOfLabels(
  labels: readonly (readonly [string, RecordLabels])[],
): (resource: ChartResource) => boolean | undefined {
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

export interface Sensitivity {
  /** Whether the ledger's label, or else the record's own descriptor, is above ordinary. */
  isSensitive(resource: ChartResource): boolean
  /** The accounts whose labels could not be read. Only descriptors tell of their records. */
  readonly unread: readonly Uint8Array[]
}

/** Reads the labels of a patient's accounts once, for a chart that loads in parts. It opens no record. */
export async function readSensitivity(
  accounts: readonly { client: Client; subject: Uint8Array; member: number }[],
): Promise<Sensitivity> {
  const answers = await Promise.allSettled(
    accounts.map(({ client, subject: patient, member }) =>
      recordLabels(client, { patient, account: client.signer(), member, tags: undefined }),
    ),
  )
  const isKnownOrdinary = testOfLabels(
    answers.flatMap((each) => (each.status === 'fulfilled' ? [...each.value] : [])),
  )
  return {
    isSensitive: (resource) =>
      !isWithinConfidentiality(resource.descriptor.confidentiality ?? 'N', 'N') ||
      isKnownOrdinary(resource) === false,
    unread: accounts
      .filter((_, at) => answers[at]!.status === 'rejected')
      .map(({ subject }) => subject),
  }
}
