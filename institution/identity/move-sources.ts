/** Finds the patients from whom a message moves visits. It changes nothing. */
import { differences, holds, mainNumber } from '../../custodian-api/patients/patient-matching.ts'
import type { VisitMove } from '../../interop/conversion.ts'
import { canPack } from '../charts/stored-chart.ts'
import type { Institution } from '../core/institution.ts'
import { readMoveSource } from '../enrolment/claim.ts'
import type { PatientDoubt } from './doubt.ts'

/** The moves with their accounts, or why none of them may be made. */
export async function findSources(
  { client, custodian }: Pick<Institution, 'client' | 'custodian'>,
  moves: readonly VisitMove[],
  mayMove: boolean,
): Promise<VisitMove[] | PatientDoubt['reason']> {
  const found: VisitMove[] = []
  for (const move of moves) {
    if (!mayMove) return 'move-forbidden'
    const source = readMoveSource(move)
    const [account, second] = await custodian.findAccounts(source)
    if (!account || second || !move.visit) return 'move-unclear'
    const { identity } = await custodian.patient(account)
    if (!holds(identity, mainNumber(source))) return 'move-unclear'
    if (differences(identity, source).length > 0) return 'move-mismatch'
    if (!(await canPack(client, { subject: account }))) return 'move-unavailable'
    found.push({ ...move, account })
  }
  return found
}
