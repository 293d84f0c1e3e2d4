// A patient sees who invited her, drafted a form or opened her trail. An invented officer copies
// nothing, and nobody joins as a young child.
import { rmSync } from 'node:fs'
import { callPortalSigned } from '../../../client/gateway/call.ts'
import * as stele from '../../../client/index.ts'
import { toIdentity } from '../../../custodian-api/patients/patient-identity.ts'
import { loadGatewayConfig } from '../../../gateway/config/config.ts'
import { claimAccount } from '../../../institution/enrolment/unclaimed.ts'
import * as sdk from '../../../main/sdk/portal.ts'
import { ed25519KeyId } from '../../../primitives/signature.ts'
import { invitedOfficer } from './new-colleagues.ts'
import { addressOf, clientOf, newKeys } from './recovery-scene.ts'

const ALMA = { name: 'Alma Ferro', birthDate: '1968-03-02' }
const PARENT = { name: 'Ola Ferro', birthDate: '1990-05-06' }
const TOO_YOUNG = { code: 'INVITATION_TOO_YOUNG' }
const { signal } = new AbortController()
const aged = (years: number): string => `${new Date().getFullYear() - years}-01-01`

async function openOffice(net) {
  const city = addressOf(net, 1)
  const [{ client: adler }, { client: weber }] = await Promise.all(
    ['adler', 'weber'].map(net.person),
  )
  const invite = (by, person, kind = 'patient') =>
    sdk.createInvitation(by, city, { kind, ...person })
  const secretOf = ({ link }, birthDate) => ({ token: sdk.parsePortalLink(link).token, birthDate })
  const redeem = (invitation, { birthDate }, representative = undefined) =>
    sdk.redeemInvitation(city, { ...secretOf(invitation, birthDate), representative }, newKeys())
  const correct = ({ account }, birthDate) =>
    net
      .institution(1)
      .door.claimIdentity(
        stele.fromHex(account),
        toIdentity({ birthDates: [birthDate], notes: {} }),
        'correct',
      )
  const history = ({ account }) =>
    sdk.readAccountHistory(weber, city, [stele.fromHex(account)], signal)
  return { city, adler, weber, invite, secretOf, redeem, correct, history }
}

export async function guardChildren(t, { net }): Promise<void> {
  const { city, adler, invite, secretOf, redeem, correct } = await openOffice(net)
  const baby = { name: 'Bo Ferro', birthDate: aged(2) }
  const withoutChart = await invite(adler, baby)
  t.equal(withoutChart.isOnlyForRepresentative, true)
  await t.rejects(redeem(withoutChart, baby), TOO_YOUNG)
  await correct(withoutChart, aged(40))
  await t.rejects(redeem(withoutChart, baby), TOO_YOUNG, 'also after a correction')
  t.equal((await redeem(withoutChart, baby, PARENT)).length, 32, 'a parent can still use the link')

  const typed = { name: 'Cai Ferro', birthDate: aged(30) }
  const asAdult = await invite(adler, typed)
  await correct(asAdult, aged(3))
  t.match(await sdk.previewInvitation(city, secretOf(asAdult, typed.birthDate)), {
    isOnlyForRepresentative: true,
  })
  await t.rejects(redeem(asAdult, typed), TOO_YOUNG, 'the date on file counts')

  const teenager = { name: 'Dag Ferro', birthDate: aged(12) }
  const joined = await invite(adler, teenager)
  await redeem(joined, teenager)
  const again = await invite(adler, { ...teenager, account: joined.account }, 'recovery')
  await correct(joined, aged(4))
  await t.rejects(redeem(again, teenager), TOO_YOUNG)
  await t.rejects(
    invite(adler, { ...teenager, birthDate: aged(4), account: joined.account }, 'recovery'),
    TOO_YOUNG,
  )
}

async function nameOperatorClaims(t, net, { adler, invite, redeem, history }) {
  const { client: operator } = net.institution(1)
  const person = { name: 'Eli Ferro', birthDate: '1970-01-02' }
  const byCommand = await invite(operator, person)
  t.match(await history(byCommand), { changes: { length: 0 }, unnamedClaims: { length: 0 } })
  await redeem(byCommand, person)
  t.match((await history(byCommand)).changes, [
    { notice: { kind: 'staff.claimed', event: { isByOperator: true } }, actors: ['City Hospital'] },
  ])

  const bypassed = await invite(adler, { ...person, name: 'Fay Ferro' })
  const account = stele.fromHex(bypassed.account)
  const { signer, sealKeys } = newKeys()
  await claimAccount(operator, {
    account,
    signKey: ed25519KeyId(signer.publicKey),
    sealKey: sealKeys.publicKey,
  })
  await t.rejects(redeem(bypassed, person), { code: 'INVITATION_ACCOUNT_CLAIMED' })
  const { changes, unnamedClaims } = await history(bypassed)
  t.same([changes, unnamedClaims], [[], [account]], 'the inviter is not blamed')
  return bypassed
}

async function guardOpenings(t, { city, adler, weber }, { account }, other) {
  const subject = stele.fromHex(account)
  const ask = (by, opening) =>
    callPortalSigned(by, city, 'family_staffActs', {
      subject: account,
      ...(opening && { opening: stele.toHex(opening) }),
    })
  const own = await sdk.noteTrailOpening(weber, subject)
  const missing = { code: 'GATEWAY_BAD_REQUEST' }
  await t.rejects(ask(weber), missing)
  await t.rejects(
    ask(weber, await sdk.noteTrailOpening(weber, stele.fromHex(other.account))),
    missing,
  )
  await t.rejects(ask(adler, own), { code: 'GATEWAY_FORBIDDEN' })
  const { entries } = await stele.describeAudit(
    weber,
    (await stele.listAudit(weber, { subject })).entries,
  )
  const openings = entries.filter(({ sentence }) =>
    /Weber.* opened the patient's audit trail/.test(sentence),
  )
  t.equal(openings.length, 1, 'reading again adds no entry')
}

export async function nameStaff(t, { net }): Promise<void> {
  const office = await openOffice(net)
  const { city, adler, weber, invite, history } = office
  const bypassed = await nameOperatorClaims(t, net, office)

  const invitation = await invite(await invitedOfficer(net, adler, 'Zed Invented'), ALMA)
  const program = newKeys()
  const second = await invite(adler, { name: 'Xan Invented', role: 'privacy-officer' }, 'staff')
  const id = await sdk.redeemInvitation(city, office.secretOf(second), program)
  const copy = {
    subject: stele.fromHex(invitation.account),
    purpose: 'PATRQT',
    localPurpose: sdk.COPY_PURPOSES.records,
    details: { who: '', device: '', reason: '' },
  }
  await t.rejects(stele.readChart(clientOf(net, { id, ...program }), copy), {
    code: 'CLIENT_ACCESS_DENIED',
  })

  const [refused] = (await stele.listAudit(weber, { subject: copy.subject })).entries.filter(
    ({ decision }) => decision.decision === 'deny',
  )
  const { explanation } = await stele.explainAccess(weber, refused.decision.request)
  t.ok(explanation.findings.some(sdk.isOfUnconfirmedOfficer), 'the trail says why')

  const draft = (topics) =>
    sdk.draftPaperChoice(weber, city, stele.toHex(copy.subject), { to: 'refuse', topics })
  const [first, other] = sdk.SHARING_TOPICS
  for (const topic of [first, first, other]) await draft([topic])
  // A draft is no choice, so she still joins without an officer.
  await office.redeem(invitation, ALMA)

  await net.gateway(1).child.stopService()
  const config = loadGatewayConfig(net.gateway(1).config)
  for (const store of ['invitations', 'approval-requests'])
    rmSync(`${config.file(config.dataDir)}/${store}`, { recursive: true })
  await net.reopenGateway(1)
  t.same(
    (await history(invitation)).changes.map(({ notice, actors, actorInvitedBy }) => [
      notice.kind,
      actors,
      actorInvitedBy,
    ]),
    [
      ['staff.drafted', ['Jo Weber'], []],
      ['staff.drafted', ['Jo Weber'], []],
      ['staff.claimed', ['Zed Invented'], ['Kim Adler']],
    ],
  )
  await guardOpenings(t, office, invitation, bypassed)
}
