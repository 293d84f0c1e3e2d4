/** Finds the auditors to whom details go when the decision names no recipients: format 1, and denials. */
import {
  auditorsKey,
  auditorsRow,
  roleKey,
  roleRow,
  successorKey,
  successorRow,
} from '../../primitives/rows/audit-rows.ts'
import { ROLES } from '../../primitives/calls/attributes.ts'
import { accountRow } from '../../primitives/calls/identity.ts'
import { decode } from '../../primitives/codec.ts'
import { errorCode } from '../../primitives/error.ts'
import { stateKeyOf } from '../../primitives/state-key.ts'

/** The proven value under a state key. */
export type Prove = (key: Uint8Array) => Promise<Uint8Array | undefined>

/**
 * The newest seal key of each listed auditor that is not suspended and whose role has not ended, at
 * the institution that keeps the charts of `member`. This is the rule by which the contract names recipients.
 */
export async function auditorSealKeys(
  prove: Prove,
  member: number,
  nowMs: number,
): Promise<Uint8Array[]> {
  const [successor, listed] = await Promise.all(
    [successorKey(member), auditorsKey(member)].map((key) => prove(key).catch(withoutTable)),
  )
  if (successor !== undefined) return auditorSealKeys(prove, decode(successorRow, successor), nowMs)
  const ids = listed === undefined ? [] : decode(auditorsRow, listed)
  const rows = await Promise.all(
    ids.map(async (id) => {
      const keys = [stateKeyOf({ kind: 'account', id }), roleKey(id, member)]
      const [account, role] = await Promise.all(keys.map(prove))
      if (role === undefined) return account
      const { value, until } = decode(roleRow, role)
      return value === ROLES['privacy-officer'] && nowMs < until ? account : undefined
    }),
  )
  return rows
    .flatMap((row) => (row === undefined ? [] : [decode(accountRow, row)]))
    .filter(({ suspended }) => !suspended)
    .map(({ sealKeys }) => sealKeys.at(-1)!.key)
}

/** A node of release 0.1.0 does not know these tables, and its network has no list. */
function withoutTable(error: unknown): undefined {
  if (errorCode(error) !== 'RPC_NOT_FOUND') throw error
  return undefined
}
