import { randomBytes } from 'node:crypto'
import type { SpentEvent } from '../../client/actions/ask-aggregate.ts'
import type { Client } from '../../client/create-client.ts'
import { planLinked } from '../../contracts/anonymization/linked-query.ts'
import type { DatasetDefinition } from '../../contracts/anonymization/kernel/index.ts'
import { contributions } from '../../contracts/anonymization/tables.ts'
import type { AggregateQuery } from '../../primitives/calls/aggregate-query.ts'
import { array, decode, encode, fixedBytes, optional, struct, u32, u64 } from '../../primitives/codec.ts'
import { SteleError } from '../../primitives/error.ts'
import { hash } from '../../primitives/hash.ts'
import { LINKAGE_ELEMENTS_MAX } from '../../privacy/linkage/noise.ts'
import type { EncryptedFiles } from '../../storage/encrypted-files.ts'
import { openLine } from './joint-channel.ts'
import { linkedMessage } from './linked-transcript.ts'
import { runLinked } from './linked-session.ts'
import type { RemoteState } from '../remote-state.ts'

/**
 * What a site keeps of a question that links persons, under its answer: the seed of all its chance, which rows went in, and what came out. Neither rows nor noise change when the site is cut off and
 * begins again: two answers would otherwise show their difference.
 */
const kept = struct({ answer: fixedBytes(32), seed: fixedBytes(32), startedAt: u64, rows: array(u32, { max: LINKAGE_ELEMENTS_MAX }), counts: optional(array(u32, { max: 64 })) })

/** After this a site says no more: the mailbox keeps messages for a day, and where they are gone others could say something else in their place. */
const SPEAKING_MS = 43_200_000

export interface LinkedSite {
  readonly member: number
  readonly store: Pick<EncryptedFiles, 'get' | 'put'>
  readonly waitMs: number
  readonly onStage?: (stage: string) => void
  /** The contribution: its columns and rows. */
  readonly columns: readonly string[]
  readonly rows: readonly (readonly string[])[]
  /** Places of the rows whose persons' consent carries the purpose now; none when they are too few. */
  consenting(): Promise<readonly number[]>
}

/**
 * Takes part in a question that links persons; all sites do at the same time, and under the answer, whichever payment they were asked by: they meet there, and say one thing.
 * Returns what all of them counted. Throws `LINKED_EXPIRED`, `ANONYMIZATION_QUERY_INVALID`, and as `runLinked`.
 */
export async function countPersons(client: Client, state: RemoteState, { spent, query, definition }: { readonly spent: SpentEvent; readonly query: AggregateQuery; readonly definition: DatasetDefinition }, site: LinkedSite): Promise<readonly number[]> {
  const { sites, epsilon, answer, dataset, version } = spent
  const held = await Promise.all(sites.map(async (each) => (await state.read((reader) => reader.get(contributions, dataset, version, each)))?.persons ?? 0))
  const size = Math.max(...held)
  const { column, isMeant } = planLinked(query, definition)
  const found = await site.store.get(answer)
  const known = found === undefined ? undefined : decode(kept, found)
  if (known !== undefined && known.counts !== null) return known.counts
  if (known !== undefined && BigInt(Date.now()) - known.startedAt > SPEAKING_MS) throw new SteleError({ code: 'LINKED_EXPIRED', message: 'this query was not answered in time', details: { startedAt: new Date(Number(known.startedAt)).toISOString() } })
  const begun = known ?? { answer, seed: new Uint8Array(randomBytes(32)), startedAt: BigInt(Date.now()), rows: (await site.consenting()).filter((at) => isMeant(site.columns, site.rows[at]!)), counts: null }
  if (known === undefined) await site.store.put(answer, encode(kept, begun))
  const place = site.columns.indexOf(column)
  const counts = await runLinked({
    line: await openLine(client, state, answer, site.member, linkedMessage), sites, context: hash('linkage', client.chain.id, answer), size, epsilon, seed: begun.seed, waitMs: site.waitMs,
    names: begun.rows.map((at) => site.rows[at]![place]!.trim().normalize('NFC')), ...(site.onStage && { onStage: site.onStage }),
  })
  await site.store.put(answer, encode(kept, { ...begun, counts }))
  return counts
}
