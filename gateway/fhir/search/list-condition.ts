/** Finds the matches of a write's condition that names no patient. It never gives only some. */
import { TIMELINE_LIMITS } from '../../../custodian-api/messages/timeline.ts'
import { tooCostly } from '../read/permits.ts'
import type { RequestReading } from '../read/reading.ts'
import type { Served } from '../read/served.ts'
import { openListed } from './list-open.ts'
import { startOfList, type Listed } from './list-permitted.ts'
import { fromTimeline, hasUnlistedRecords, UNLISTED, type List } from './list-sources.ts'
import { ListWork, WORK_LIMITS } from './list-work.ts'
import type { TypeParameters } from './parameters.ts'
import type { Query } from './query.ts'

const OPENED_AT_ONCE = 2_048
const ADVICE = 'add patient to the condition'

/** Tests every permitted record of the type. If they are too many, it refuses before it opens any. */
export async function scanAll(
  reading: RequestReading,
  asked: Query,
  known: TypeParameters,
): Promise<Served[]> {
  if (await hasUnlistedRecords(reading)) throw tooCostly(`${UNLISTED}; ${ADVICE}`)
  const { newest: snapshot, subjects } = await startOfList(reading)
  const query = { ...asked, count: TIMELINE_LIMITS.versions }
  const list: List = {
    reading,
    query,
    known,
    isHistory: false,
    snapshot,
    subjects,
    after: undefined,
  }
  const work = new ListWork(WORK_LIMITS.condition)
  const candidates: Listed[] = []
  for await (const batch of fromTimeline(list)) {
    for (const each of batch) work.add(each)
    if (work.isSpent) throw tooCostly(`there are too many records to test them all; ${ADVICE}`)
    candidates.push(...batch)
  }
  // The records of one chart share a decision if they are opened together.
  candidates.sort((a, b) => Buffer.compare(a.subject, b.subject))
  const found: Served[] = []
  while (candidates.length > 0) {
    const { matches } = await openListed(list, candidates.splice(0, OPENED_AT_ONCE))
    reading.requireSettled()
    found.push(...matches.values())
  }
  // A caller who has been shut out must get a refusal, not an answer that looks complete.
  await reading.caller.recheck()
  return found
}
