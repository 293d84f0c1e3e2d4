/** Enrols an account with which a person only acts for patients. */
import type { Institution } from '../core/institution.ts'
import type { Card } from './card-file.ts'
import { enrol, type EnrolDesk } from './enrolment.ts'

/**
 * Enrols a representative, such as a parent, and returns the account. On the ledger the account
 * looks like any patient's. The custodian keeps no tag key for it, so it cannot get a chart. Safe
 * to repeat.
 */
export async function enrolActing(
  { member, client, custodian }: Pick<Institution, 'client' | 'custodian' | 'member'>,
  keys: Pick<Card, 'signKey' | 'sealKey'>,
): Promise<Uint8Array> {
  const withoutTagKey: EnrolDesk['door'] = {
    enrolment: (card) => custodian.enrolment(card),
    keepEnrolment: (enrolment) => custodian.keepEnrolment({ ...enrolment, tagKey: null }),
    keepRelation: (...relation) => custodian.keepRelation(...relation),
  }
  const card = { signKey: keys.signKey, sealKey: keys.sealKey, tagKey: new Uint8Array(32) }
  return (await enrol({ member, client, door: withoutTagKey }, 'patient', card)).account
}
