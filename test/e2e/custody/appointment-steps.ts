// A member appoints two people for a child before it leaves. The appointment that its gateway knows
// passes on whole, and the successor's desk reviews the other.
import { randomBytes } from 'node:crypto'
import { nominateRepresentative } from '../../../client/actions/family/staff-appointments.ts'
import * as family from '../../../client/family/index.ts'
import { certifyAttribute, fromHex, keysFromSeeds, toHex } from '../../../client/index.ts'
import * as sdk from '../../../client/portal/index.ts'
import { enrolActing } from '../../../institution/enrolment/acting.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import { newClerk } from '../../helpers/clients/feed.ts'
import { eventually } from '../../helpers/dev.ts'

const CHILD = { name: 'Nils Heirloom', birthDate: `${new Date().getFullYear() - 5}-01-01` }
const PARENT = { name: 'Mona Heirloom', birthDate: '1990-02-03' }

/** Has the member's staff appoint a child's parent at the highest level. */
export async function appointParent(net, member, child = CHILD) {
  const at = { member, portal: net.gateway(member).portal }
  const institution = net.institution(member)
  const [clerk, officer] = await Promise.all([newClerk(institution), newClerk(institution)])
  const role = { attribute: 'role', value: 'administrator', untilMs: Date.now() + DAY_MS }
  await certifyAttribute(institution.client, { account: officer.signer().id, ...role })
  const grounds = { relationship: 'parent', proof: 'Passport', level: 'V' }
  const invitee = { kind: 'representative', ...PARENT, patient: child, ...grounds }
  const { link, account: patient } = await sdk.createInvitation(clerk, at, invitee)
  const keys = keysFromSeeds(randomBytes(32), randomBytes(32))
  const secret = { token: sdk.parsePortalLink(link).token, birthDate: PARENT.birthDate }
  const account = toHex(await sdk.redeemInvitation(at, secret, keys))
  const [{ id }] = await sdk.listApprovalRequests(officer, at, { patient })
  const code = family.fingerprintOf(family.publicKeysOf(keys))
  const { petition } = await sdk.confirmShortCode(officer, at, { id, code })
  await family.approvePetition(officer, { petition: fromHex(petition) })
  return { patient, account, clerk, officer, at }
}

/** Makes the appointment at `leaver`, and returns the test to run once that member has left. */
export async function appointBeforeLeaving(net, leaver) {
  const portalOf = (member) => ({ member, portal: net.gateway(member).portal })
  const institution = net.institution(leaver)
  const { patient, account, clerk, officer } = await appointParent(net, leaver)

  // The gateway knows nothing of a second appointment, so only the ledger's part of it passes.
  const otherKeys = family.publicKeysOf(keysFromSeeds(randomBytes(32), randomBytes(32)))
  const representative = await enrolActing(institution, otherKeys)
  const nomination = await nominateRepresentative(institution.client, {
    subject: fromHex(patient),
    representative,
    level: 'V',
    invitedBy: clerk.signer().id,
  })
  await family.approvePetition(officer, { petition: nomination.id })
  const findParent = async (staff, member) =>
    (await sdk.listRepresentatives(staff, portalOf(member), patient)).find(
      (each) => each.account === account,
    )
  const listed = await eventually(
    () => findParent(clerk, leaver),
    ({ state }) => state === 'acting',
  )

  return async function testInherited(t, { successor, other }) {
    const heir = await newClerk(net.institution(successor))
    const list = () => sdk.listAppointmentsToReview(heir, portalOf(successor))
    const { items } = await eventually(list, (page) => page.items[0]?.level === 'N')
    const { name: patientName, birthDate } = CHILD
    const from = net.network.nodes[leaver - 1].name
    const unknown = { patient, account: toHex(representative) }
    t.same(items, [{ kind: 'inherited', from, ...unknown, patientName, birthDate, level: 'N' }])
    const byOther = net
      .institution(other)
      .client.callSigned('family_inherited', { departed: leaver })
    await t.rejects(byOther, { code: 'RPC_FORBIDDEN' })
    await sdk.endRepresentative(heir, portalOf(successor), { ...unknown, voidsConsents: false })
    t.same(await list(), { items: [] })

    const passed = () => findParent(heir, successor)
    t.strictSame(await passed(), listed, 'the other keeps its name, proof and level')
    await net.reopenGateway(successor, { childPrivacyAge: 1 })
    t.has(
      await eventually(passed, ({ level }) => level !== 'V'),
      { level: 'N' },
      'and its age limits',
    )
  }
}
