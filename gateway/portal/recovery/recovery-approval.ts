/**
 * The approval hooks for an account recovery, and the lock on an account whose keys were stolen.
 */
import { sendAndWait } from '../../../client/actions/wait-for-receipt.ts'
import { fingerprintOf } from '../../../client/family/fingerprint.ts'
import { keysFromHex } from '../../../client/portal/approvals.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { currentStanding } from '../../core/confirmed-rows.ts'
import type { GatewayContext } from '../../core/context.ts'
import { NetworkMarks } from '../../rollback/network-marks.ts'
import type { ApprovalKind } from '../approvals/approval-kind.ts'

/** Suspends or resumes a patient's account, and waits until that is final. */
export async function setLocked(
  { institution }: GatewayContext,
  patient: string,
  isLocked: boolean,
): Promise<void> {
  const { client } = institution
  const account = fromHex(patient)
  const final = { until: 'final' } as const
  if (isLocked)
    await sendAndWait(client, { contract: 'identity', call: 'suspend', args: { account } }, final)
  else
    await sendAndWait(
      client,
      { contract: 'identity', call: 'resume', args: { account, without: [] } },
      final,
    )
}

export const recoveryApproval: ApprovalKind = {
  announcedAs: 'recoveryAsked',
  replacesEarlier: true,
  isPetitionFor: ({ keys }, { aim, fingerprint }) =>
    aim === 'recovery' && fingerprint === fingerprintOf(keysFromHex(keys)),

  /**
   * Resumes an account that was suspended after a theft. A thief may have named the contacts, so
   * the account must have only the key whose code this institution's own staff have compared.
   */
  async finish(context, { id, patient, keys, confirmedBy }) {
    // Restored data must not lift a later suspension, so a permanent mark on the network records
    // that this step has run.
    const marks = context.service(NetworkMarks)
    const mark = `finished recovery ${id}`
    if (confirmedBy === undefined || (await marks.has(mark))) return
    const { suspended, signKeys } = (await currentStanding(context, fromHex(patient)))!
    const hasOnlyNewKey = signKeys.every(({ key }) => toHex(key) === keys.signKey)
    if (suspended && hasOnlyNewKey) await setLocked(context, patient, false)
    await marks.add(mark)
  },
}
