// Staff whom a colleague has invited, and their confirmation.
import { keysOf } from '../scene.ts'
import { anyOf, often } from './choices.ts'
import { enrolment } from './identity.ts'

function noting(s, d) {
  const inviter = d.prefer(s.accounts('auditor', 'clinician'), ({ kind }) => kind === 'auditor')
  const { sealKey } = keysOf(`invited-${s.step}`)
  return { by: s.institution(inviter.member), args: { sealKey, inviter: inviter.id } }
}

export const inviting = {
  'identity.noteInviter': often(0.2, (s, d) => noting(s, d)),
  'an invited officer joins'(s, d) {
    const note = noting(s, d)
    s.send({ call: 'identity.noteInviter', ...note })
    s.send(enrolment(s, note.by, 'auditor', `invited-${s.step}`))
  },
  'identity.confirmPerson'(s, d) {
    const by = anyOf(s, d, 'auditor')
    const { id } = d.prefer(s.accounts('auditor'), ({ member }) => member === by.member)
    return { by, args: { account: id, approval: null } }
  },
}
