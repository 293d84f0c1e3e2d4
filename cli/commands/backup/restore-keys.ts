/** The last stage of a restore, which brings the custodian's keys back. */
import { readRecoveryMark } from '../../../custodian/backup/recovery-mark.ts'
import { isOpen, newestRecovery } from '../../../custodian/backup/recovery.ts'
import type { RestoreReport } from '../../../custodian/backup/restore-custodian.ts'
import { masterKeyOf } from '../../../custodian/stores/master-key.ts'
import { errorCode } from '../../../primitives/error.ts'
import type { RpcMembership } from '../../../primitives/rpc-types.ts'
import { say } from '../../support/output.ts'
import { announceRecovery, isDue, recoverKeys } from '../custody/custody-recover.ts'
import type { Session } from './restore-session.ts'
import { canRecoverKeys } from './restore-stages.ts'

export type KeysOutcome =
  /** `report` is absent if an earlier run brought the keys back. */
  | { readonly state: 'complete'; readonly report?: RestoreReport }
  | { readonly state: 'incomplete'; readonly report: RestoreReport }
  /** The delay runs until `from`, and the recovery expires at `until`. */
  | { readonly state: 'waiting'; readonly from: number; readonly until: number }
  | { readonly state: 'custodian-running' }
  /** The members' shares cannot bring the keys back, so only a copy of the custodian can. */
  | { readonly state: 'needs-copy' }

/** Whether a recovery has finished, or its loss was accepted, since the folder was filled. */
export async function areKeysBack({ config, note }: Session): Promise<boolean> {
  const mark = await readRecoveryMark(config.dataDir)
  return mark !== 'unfinished' && mark > BigInt(note.height)
}

export async function bringKeysBack(
  session: Session,
  membership: RpcMembership,
): Promise<KeysOutcome> {
  const { desk, config, governance, passphrase } = session
  if (await areKeysBack(session)) {
    // A run may have ended between the last key and the end of its recovery.
    const newest = await newestRecovery(desk.client, desk.member)
    if (!isOpen(newest, desk.client.nowMs()) || !isDue(newest)) return { state: 'complete' }
  } else if (!canRecoverKeys(membership)) return { state: 'needs-copy' }

  const opened = await announceRecovery(desk, governance)
  const { from, until } = opened.recovery
  if (!isDue(opened.recovery)) return { state: 'waiting', from, until }
  say('recovering the keys')
  const masterKey = await masterKeyOf({ ...config, mayBeEmpty: true }, passphrase)
  try {
    const report = await recoverKeys(desk, config, masterKey, opened)
    return { state: report.failed.length === 0 ? 'complete' : 'incomplete', report }
  } catch (error) {
    if (errorCode(error) !== 'CUSTODY_CUSTODIAN_RUNNING') throw error
    return { state: 'custodian-running' }
  }
}
