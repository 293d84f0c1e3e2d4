// Which standings of an earlier sign-in shut its person's new one out.
import t from 'tap'
import { wasBarred } from '../../../gateway/auth/earlier-sign-ins.ts'
import { LICENCES, ROLES } from '../../../primitives/calls/attributes.ts'

const LOST_MS = 1_000
const role = { value: ROLES.physician, untilMs: LOST_MS + 1 }
const licence = { value: LICENCES.active, untilMs: LOST_MS + 1 }
const isBarred = (held, suspended = false) => wasBarred({ suspended, held }, 'physician', LOST_MS)

t.test('only a sign-in that worked in the same role at the loss passes on no bar', async (t) => {
  t.notOk(isBarred({ role, licence }), 'although its certifications have expired since')
  t.ok(isBarred({ role, licence }, true), 'suspended')
  const ended = {
    'role withdrawn': { licence },
    'licence withdrawn': { role },
    'licence lapsed': { role, licence: { ...licence, value: LICENCES.lapsed } },
    'another role': { role: { ...role, value: ROLES.clerk }, licence },
    'role expired': { role: { ...role, untilMs: LOST_MS }, licence },
    'licence expired': { role, licence: { ...licence, untilMs: LOST_MS } },
  }
  for (const [name, held] of Object.entries(ended)) t.ok(isBarred(held), name)
})
