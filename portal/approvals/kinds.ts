/** Lists how officers see and approve each kind of request. */
import { fromHex, type Client } from 'stele'
import { startPetition } from 'stele/family'
import { keysFromHex, type ApprovalRequest, type RecoveryTerms } from 'stele/portal'
import { dateWords } from 'stele/summary'
import { text } from '../text/approvals-staff.ts'

interface RequestKind {
  title(request: ApprovalRequest): string
  facts(request: ApprovalRequest): (readonly [string, string])[]
  /** Signs the approval. The officer has typed the code of `request.keys`. */
  approve(client: Client, request: ApprovalRequest): Promise<unknown>
}

export const REQUEST_KINDS: Readonly<Record<ApprovalRequest['kind'], RequestKind>> = {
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
