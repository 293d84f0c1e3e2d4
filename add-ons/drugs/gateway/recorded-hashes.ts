/** Keeps an event from being recorded twice under the hashes of two spellings. */
import { setImmediate } from 'node:timers/promises'
import { eventBy } from '../../../contracts/drugs/events.ts'
import { events } from '../../../contracts/drugs/tables.ts'
import { hashesOf } from '../interop/epcis/aliases.ts'
import { eventId } from '../interop/epcis/hash.ts'
import { toHex } from '../../../primitives/bytes.ts'
import type { Ledger } from './drugs-contract.ts'
import type { UsedEvent } from './plan.ts'

/** Each costs a hash and a proven row. The first six include every order of keys. */
const SPELLINGS = { perDocument: 24_000, perEventMin: 6 }

/** Gives each event the hash under which the ledger, or the document, already has it. */
export async function withRecordedHashes(
  { rows, member }: Pick<Ledger, 'rows' | 'member'>,
  document: readonly UsedEvent[],
): Promise<UsedEvent[]> {
  const limit = Math.max(SPELLINGS.perEventMin, Math.floor(SPELLINGS.perDocument / document.length))
  const candidates: Uint8Array[][] = []
  for (const event of document) {
    candidates.push(hashesOf(event, limit))
    await setImmediate()
  }
  const recorded = await rows.read((reader) =>
    candidates.map((hashes) => {
      const known = hashes.filter((hash) => reader.get(events, hash) !== undefined)
      return known.find((hash) => eventBy(reader, hash, member) !== undefined) ?? known[0]
    }),
  )
  const chosen = new Map<string, Uint8Array>()
  return document.map((event, at) => {
    const keys = candidates[at]!.map(toHex)
    const earlier = keys.map((key) => chosen.get(key)).find((each) => each !== undefined)
    const hash = recorded[at] ?? earlier ?? event.hash
    for (const key of keys) chosen.set(key, hash)
    return { ...event, hash, id: eventId(hash) }
  })
}
