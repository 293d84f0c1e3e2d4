/** Lists the accounts that may be one person's, and are not merged. */
import { listMergeHistory } from '../../../client/actions/merges.ts'
import type {
  DuplicatePage,
  DuplicatePatients,
  SuggestionPage,
  SuggestionPlace,
} from '../../../client/portal/patient-merges.ts'
import { provenAccounts } from '../../../client/proven-rows.ts'
import { notesOf } from '../../../custodian-api/patients/patient-identity.ts'
import {
  differences,
  hasOtherNumber,
  hasSameName,
  isUnnamed,
} from '../../../custodian-api/patients/patient-matching.ts'
import { toHex } from '../../../primitives/bytes.ts'
import type { GatewayContext } from '../../core/context.ts'
import { closedAmong } from '../../core/contract-calls.ts'
import { comparePair } from '../../core/merges.ts'

const PAGE_SIZE = 25
/** The most pairs that one page examines. Merged pairs stay alike, so many may be skipped. */
const CHECKED_MAX = 250

/** Lists a page of the unmerged pairs that the custodian knows as duplicates. */
export async function listDuplicates(
  context: GatewayContext,
  skip: number,
): Promise<DuplicatePage> {
  const { custodian } = context.institution
  const pairs = await custodian.duplicates()
  const found = await Promise.all(
    pairs.slice(skip, skip + PAGE_SIZE).map((pair) => describePair(context, pair)),
  )
  // A chart whose erasure waits shows no identifiers, so a pair without them is left out.
  const items = found.filter(
    ({ state, from, into }) =>
      state !== 'merged' && from.identifiers.length > 0 && into.identifiers.length > 0,
  )
  return { items, next: skip + PAGE_SIZE < pairs.length ? skip + PAGE_SIZE : null }
}

/** Lists a page of the pairs that only look alike, without those that were ever merged. */
export async function suggestDuplicates(
  context: GatewayContext,
  { year, skip }: SuggestionPlace,
): Promise<SuggestionPage> {
  const { client, custodian } = context.institution
  const { pairs, next } = await custodian.likelyDuplicates({ year })
  const items: DuplicatePatients[] = []
  let at = skip
  while (items.length < PAGE_SIZE && at < Math.min(pairs.length, skip + CHECKED_MAX)) {
    const pair = pairs[at]!
    at += 1
    const history = await listMergeHistory(client, pair[0]!)
    const wereEverMerged = history.some(({ from, into }) => [from, into].includes(toHex(pair[1]!)))
    if (wereEverMerged) continue
    const hasClosedChart = (await closedAmong(context, pair.map(toHex))).size > 0
    if (hasClosedChart) continue
    const described = await describePair(context, pair)
    if (described.state === 'separate') items.push({ ...described, isClear: false })
  }
  // The next page continues within this year, or else begins the next year that the custodian
  // names.
  if (at < pairs.length) return { items, next: { year, skip: at } }
  return { items, next: next === null ? null : { year: next, skip: 0 } }
}

/**
 * Compares two accounts, for a merge of the newer into the older. The pair `isClear` if all details
 * agree and nobody has decided about it before.
 */
async function describePair(
  context: GatewayContext,
  pair: Uint8Array[],
): Promise<DuplicatePatients> {
  const { client, custodian } = context.institution
  const rows = await provenAccounts(client, pair, {})
  const createdHeight = (account: Uint8Array): number =>
    Number(rows.get(toHex(account))?.createdHeight)
  const [older, newer] = pair.toSorted((a, b) => createdHeight(a) - createdHeight(b)) as [
    Uint8Array,
    Uint8Array,
  ]
  const into = toHex(older)
  const from = toHex(newer)
  const { identity: a } = await custodian.patient(older)
  const { identity: b } = await custodian.patient(newer)
  const history = await listMergeHistory(client, older)
  const wasDecided =
    notesOf(b).decided.length > 0 || history.some((each) => [each.from, each.into].includes(from))
  const isSame =
    [a, b].every((each) => !isUnnamed(each) && each.birthDates.length > 0) &&
    hasSameName(a, b) &&
    differences(a, b).length === 0 &&
    !hasOtherNumber(a, b)
  return { ...(await comparePair(context, { from, into })), isClear: isSame && !wasDecided }
}
