// Two officers record the choices of a patient who has no device. Later she joins, and finds them.
import { fetchTagKey, finishRecovery } from '../../../client/family/index.ts'
import { exportAudit, fromHex, listPatients, readChart, toHex } from '../../../client/index.ts'
import * as sdk from '../../../main/sdk/portal.ts'
import { codeOf, newWallet, registerWard } from './lost-phone-scene.ts'
import { addressOf, clientOf } from './recovery-scene.ts'

const ROSA = { name: 'Rosa Quiroga', birthDate: '1938-03-09' }
const DETAILS = { who: 'A test', device: '', reason: 'A visit' }
const DENIED = { code: 'CLIENT_ACCESS_DENIED' }

export async function chooseOnPaper(t, { net, adler, weber, rao }) {
  const at = addressOf(net, 1)
  const { account } = await registerWard(net, 1, ROSA)
  const subject = fromHex(account)
  const raoReads = () => readChart(rao.client, { subject, purpose: 'TREAT', details: DETAILS })
  const draft = (wish) => sdk.draftPaperChoice(adler.client, at, account, wish)
  const record = async (wish) => sdk.recordPaperChoice(adler.client, await draft(wish))
  const grantee = { account: toHex(rao.id) }
  const [forCopy] = (await draft({ to: 'allowCopy', member: 1 })).adds[0].rules
  t.same(forCopy.localPurposes.map(fromHex).map(sdk.copyKindOf), ['records'])

  const choices = { topics: ['mental-health'], withUnsorted: false, purpose: 'TREAT' }
  await record({ to: 'share', grantee, ...choices, until: `${new Date().getFullYear() + 1}-01-01` })
  t.match((await sdk.listPaperChoices(adler.client, at, account)).waiting, [
    { obstacle: /^the officer who recorded a choice cannot approve it/ },
  ])
  await t.rejects(raoReads(), DENIED)
  const { waiting } = await sdk.listPaperProposals(weber.client, at)
  const proposal = waiting.find(({ patient }) => patient.account === account)
  t.match(proposal, { kind: /^consent$/, patient: ROSA, adds: [{ choices }] })
  await sdk.decidePaperChoice(weber.client, proposal.id, true)
  await sdk.introducePaperPatient(weber.client, at, account)
  t.equal((await raoReads()).resources.length, 2)
  t.match((await listPatients(rao.client, { match: 'Quiroga' })).patients, [ROSA])

  await record({ to: 'refuse', grantee, topics: ['hiv'] })
  t.equal((await raoReads()).resources.length, 2, 'her other records stay open')
  await record({ to: 'optOut' })
  t.equal(await sdk.notePrinting(adler.client, { subject, what: 'card', details: DETAILS }), true)
  const events = []
  const handlers = { onMerge: (event) => events.push(event), onWarning() {}, onGap: t.fail }
  await Array.fromAsync(exportAudit(weber.client, { subject, ...handlers }))
  t.equal(
    events[1].outcomeDesc,
    "Jo Weber approved the patient's signed choice to share records (Dr Rao).",
  )

  const invitee = { kind: 'patient', ...ROSA, account }
  const { link } = await sdk.createInvitation(adler.client, at, invitee)
  const wallet = newWallet(net)
  wallet.addRecovery(1)
  const secret = { token: sdk.parsePortalLink(link).token, birthDate: ROSA.birthDate }
  const redeem = () => sdk.redeemInvitation(at, secret, wallet.keys(0))
  await t.rejects(redeem(), { code: 'INVITATION_WAITING' }, 'her choices need an officer')
  const [{ id }] = await sdk.listApprovalRequests(weber.client, at, { patient: account })
  await sdk.confirmShortCode(weber.client, at, { id, code: codeOf(wallet.keys(0)) })
  await finishRecovery(clientOf(net), wallet, { account: await redeem(), member: 1 })
  const client = clientOf(net, wallet.account(0))
  wallet.setTagKey(0, await fetchTagKey(client))

  const sharer = { client, wallet, relations: [0] }
  const { groups } = await sdk.listSharing(sharer)
  t.same(groups.map(({ effect }) => effect).sort(), ['deny', 'deny', 'permit'])
  await sdk.stopSharing(
    sharer,
    groups.find(({ effect }) => effect === 'permit'),
  )
  await t.rejects(raoReads(), DENIED)
  t.same(
    (await sdk.listPaperSteps(client, subject))
      .map(({ officerName, step, kind, aboutName, isForEmergencies }) =>
        [officerName, step, kind, isForEmergencies ? 'emergency' : aboutName].join(' '),
      )
      .sort(),
    [
      'Jo Weber approved consent Dr Rao',
      'Kim Adler proposed consent Dr Rao',
      'Kim Adler recorded refusal Dr Rao',
      'Kim Adler recorded refusal emergency',
    ],
  )
}
