/** Takes out of a parcel whatever speaks of people or members that are not the leaver's own. */
import { heads, successors } from '../../../contracts/charts/tables.ts'
import { accounts } from '../../../contracts/identity/accounts.ts'
import type { Reader } from '../../../contracts/runtime/table.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import type { Parcel } from '../parcels/parcel.ts'

function isLeaverOrPredecessor(reader: Reader, member: number, leaver: number): boolean {
  let keeper: number | undefined = member
  while (keeper !== undefined && keeper !== leaver) keeper = reader.get(successors, keeper)
  return keeper === leaver
}

/** Whether this is an unerased patient or acting account that `leaver` has enrolled or inherited. */
function isPatientOf(reader: Reader, account: string, leaver: number): boolean {
  const id = fromHex(account)
  const isErased = reader.get(heads, id)?.erased === true
  const row = reader.get(accounts, id)
  if (isErased || row?.kind !== 'patient') return false
  return isLeaverOrPredecessor(reader, row.member, leaver)
}

/**
 * Returns what may be stored of a parcel, or undefined if its patient is not the leaver's.
 *
 * An appointment, or a helper with a holder, makes an account count as an acting one here, which
 * is locked together with its holder's namesake. A hospital enrols such accounts itself. Another
 * member's patient can still be a helper, so that entry stays, as one who has a chart of his own.
 */
export function vetParcel(reader: Reader, parcel: Parcel, leaver: number): Parcel | undefined {
  const isLeavers = (account: string): boolean => isPatientOf(reader, account, leaver)
  if (!isLeavers(parcel.account)) return undefined
  const { copy, ...withoutCopy } = parcel.own
  const keepsCopy = copy !== undefined && isLeaverOrPredecessor(reader, copy.sealedFor, leaver)
  const appointments = parcel.family.appointments.filter(({ terms }) => isLeavers(terms.account))
  const helpers = parcel.family.helpers.map((helper) => {
    if (isLeavers(helper.account)) return helper
    const { holder: _holder, ...withoutHolder } = helper
    return { ...withoutHolder, answer: helper.account }
  })
  const own = keepsCopy ? parcel.own : withoutCopy
  return { account: parcel.account, own, family: { appointments, helpers } }
}
