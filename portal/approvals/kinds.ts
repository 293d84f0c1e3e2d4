/** Lists how officers see and approve each kind of request. */
import { fromHex } from 'stele'
import { startPetition } from 'stele/family'
import { keysFromHex, type ApprovalRequest, type RecoveryTerms } from 'stele/portal'
import { dateWords } from 'stele/summary'
import { text } from '../text/staff/approvals-staff.ts'
import { appointmentKind, takeoverKind } from '../representatives/request-kinds.tsx'
import type { RequestKind } from './request-kind.ts'

export const REQUEST_KINDS: Readonly<Record<ApprovalRequest['kind'], RequestKind>> = {
  representative: appointmentKind,
  takeover: takeoverKind,
  recovery: {
    title: ({ name }) => text.recoveryOf(name),
    facts({ terms }) {
      const { birthDate, numbers, isLockedAtSender } = terms as RecoveryTerms
      const facts: [string, string][] = [[text.born, dateWords(birthDate)]]
      if (numbers.length > 0) facts.push([text.numbers, numbers.join(', ')])
      if (isLockedAtSender) facts.push([text.lost, text.stolenThere])
      return facts
    },
    approve: (client, { patient, keys }) =>
      startPetition(client, {
        subject: fromHex(patient),
        aim: 'recovery',
        keys: keysFromHex(keys),
      }),
  },
}
