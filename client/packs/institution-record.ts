/**
 * Reads a single record of an institution chart. Release 0.1.0 stored practitioners and
 * organizations under the patient, so programs still ask for them with the patient as the subject.
 */
import { toHex } from '../../primitives/bytes.ts'
import { isIdInChart } from '../../primitives/calls/charts/pack-labels.ts'
import { genesisAccountId } from '../../primitives/genesis.ts'
import type { ReadOptions, ReadSection } from './read-types.ts'
import type { AccessDecision, AccessInput } from '../actions/request-access.ts'
import { openChartPage, requestChart } from '../actions/request-chart.ts'
import type { Chain } from '../chain.ts'
import { signedOf } from '../charts/sources.ts'
import type { Client } from '../create-client.ts'
import { clientError } from '../errors.ts'
import { entryContent } from './open-entries.ts'

/** Finds the institution whose own chart holds a record, by the record's id, and returns its account. */
export function institutionChartOf(chain: Chain, record: Uint8Array): Uint8Array | undefined {
  const members = new Set(
    chain.periods.flatMap(({ set }) => set.voters.map(({ member }) => member)),
  )
  const accounts = [...members].map((member) => genesisAccountId(chain.id, member))
  return accounts.find((account) => isIdInChart(account, record))
}

/**
 * Reads the descriptor (section 0) or content (section 1) of a record in an institution's chart.
 * Only the newest version can be read. Throws as `readRecord` does.
 */
export async function readInstitutionRecord(
  client: Client,
  { record, version = 0, sections, ...input }: AccessInput,
  options: ReadOptions & { readonly plaintextBytesMax: number },
): Promise<{ readonly access: AccessDecision; readonly sections: readonly ReadSection[] }> {
  const { keyWaitMs } = options
  const signed = signedOf(options)
  const part = sections.includes(1) ? 'body' : 'descriptor'
  const access = await requestChart(client, { ...input, part, records: [record] }, options)
  const waiting = { ...signed, ...(keyWaitMs !== undefined && { keyWaitMs }) }
  const [entry] = (await openChartPage(client, access, waiting)).entries
  if (entry === undefined || ![0, entry.version].includes(version) || sections.some((n) => n > 1)) {
    throw clientError('CLIENT_ACCESS_DENIED', { details: { request: toHex(access.request) } })
  }
  const read = async (section: number): Promise<ReadSection> => ({
    section,
    plaintext:
      section === 0
        ? entry.descriptor
        : await entryContent(client, entry, options.plaintextBytesMax, signed),
  })
  return { access, sections: await Promise.all(sections.map(read)) }
}
