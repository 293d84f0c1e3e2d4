/** Lists the accounts that have one record number and are not merged. */
import { listMergeHistory } from '../../../client/actions/merges.ts'
import type { DuplicatePage, DuplicatePatients } from '../../../client/portal/patient-merges.ts'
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
import { comparePair } from '../../core/merges.ts'

const PAGE = 25

export async function listDuplicates(
  context: GatewayContext,
  skip: number,
): Promise<DuplicatePage> {
  const pairs = await context.institution.door.duplicates()
  const found = await Promise.all(
    pairs.slice(skip, skip + PAGE).map((pair) => describe(context, pair)),
  )
  // A chart whose erasure waits shows no details.
  const items = found.filter(
    ({ state, from, into }) =>
      state !== 'merged' && from.identifiers.length > 0 && into.identifiers.length > 0,
  )
  return { items, next: skip + PAGE < pairs.length ? skip + PAGE : null }
}

async function describe(context: GatewayContext, pair: Uint8Array[]): Promise<DuplicatePatients> {
  const { client, door: custodian } = context.institution
  const rows = await provenAccounts(client, pair, {})
  const age = (account: Uint8Array): number => Number(rows.get(toHex(account))?.createdHeight)
  const [older, newer] = pair.toSorted((a, b) => age(a) - age(b)) as [Uint8Array, Uint8Array]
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
