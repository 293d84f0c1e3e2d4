// What the gateways refuse or deny, with patients of their own at two hospitals.
import { readFileSync } from 'node:fs'
import { erasePatient, eraseRecords } from '../../../client/actions/erasure/erase.ts'
import { parseResource } from '../../../client/charts/bundle.ts'
import {
  createClient,
  createWallet,
  grantConsent,
  publicKeysOf,
  readChart,
} from '../../../client/index.ts'
import {
  allowPayer,
  callPortalSigned,
  claimsOffice,
  disputeBill,
  listOwnBills,
  runImport,
} from '../../../main/sdk/portal.ts'
import { enrol } from '../../../institution/enrolment/enrolment.ts'
import { toHex, utf8Bytes } from '../../../primitives/bytes.ts'
import { eventually } from '../../helpers/dev.ts'

const example = (name) =>
  readFileSync(new URL(`../../../examples/claims/${name}`, import.meta.url), 'utf8')
const json = (value) => utf8Bytes(JSON.stringify(value))
const denialsOf = ({ details }) =>
  details.lines.map(({ decision }) => decision.denial ?? 'accepted')

/** One office visit for each [visit, day]. */
function claimFor(number, visits, memberId = 'EX1000002') {
  const claim = JSON.parse(example('visit.json'))
  claim.identifier[0].value = number
  claim.insurance[0].coverage.identifier.value = memberId
  claim.item = visits.map(([visit, servicedDate], at) => {
    return {
      ...claim.item[0],
      sequence: at + 1,
      servicedDate,
      encounter: [{ reference: `Encounter/${visit}` }],
    }
  })
  claim.total.value = 125 * visits.length
  return json(claim)
}

async function billsInChart({ client, at }) {
  const details = { who: 'Alex', device: 'test', reason: '' }
  const types = ['Claim', 'ClaimResponse']
  return (await readChart(client, { subject: at.patient, purpose: 'PATRQT', details, types }))
    .resources
}

export async function claimRules(t, network) {
  const portals = [1, 2, 3, 4].map((member) => ({ member, portal: network.gateway(member).portal }))
  const officeOf = (member) => claimsOffice(network.institution(member).client, portals[member - 1])
  const [second, third, payer] = [2, 3, 4].map(officeOf)
  await payer.setPlan(example('plan.yaml'))

  async function patientAt(member, more, visits) {
    const wallet = createWallet({ chain: network.chain.id })
    const { tagKey } = wallet.addRelation(member)
    const institution = network.institution(member)
    const { account: id } = await enrol(institution, 'patient', {
      ...publicKeysOf(wallet.keys(0)),
      tagKey,
    })
    wallet.setAccount(0, id)
    const subject = { reference: 'Patient/alex' }
    const resources = [
      {
        resourceType: 'Patient',
        id: 'alex',
        name: [{ family: 'Sample', given: ['Alex'] }],
        ...more,
      },
      ...Object.entries(visits).map(([id, [start, status = 'finished']]) => {
        return {
          resourceType: 'Encounter',
          id,
          status,
          class: { code: 'AMB' },
          subject,
          period: { start },
        }
      }),
    ]
    const bundle = {
      resourceType: 'Bundle',
      type: 'collection',
      entry: resources.map((resource) => ({ resource })),
    }
    await runImport(
      institution.client,
      portals[member - 1],
      { name: 'alex.json', bytes: json(bundle) },
      { account: toHex(id) },
    )
    const account = wallet.account(0)
    // Its own node has the enrolment for sure.
    const client = createClient({
      chain: network.chain,
      transport: institution.client.transport,
      account,
    })
    const at = { account, member, patient: id, tags: wallet.tags(0) }
    await allowPayer(client, at, 4, async () => {})
    return { client, at }
  }
  const [alex, dead] = await Promise.all([
    patientAt(2, {}, { a: ['2025-05-01'], late: ['2026-02-01'], off: ['2025-06-01', 'cancelled'] }),
    patientAt(3, { deceasedDateTime: '2025-07-01' }, { a: ['2025-05-01'], b: ['2025-07-02'] }),
  ])
  const submit = async (office, ...args) => (await office.submit(claimFor(...args)))[0]

  const visits = [
    ['a', '2025-05-01'],
    ['late', '2026-02-01'],
    ['off', '2025-06-01'],
    ['a', '2025-05-02'],
  ]
  const both = await Promise.all([submit(second, 'A', visits), submit(second, 'A', visits)])
  t.same(
    both.map(({ isNew }) => isNew).sort(),
    [false, true],
    'a repeated submission makes one claim',
  )
  const { id } = both[0].claim
  await t.rejects(third.show(id), { code: 'CLAIM_NOT_FOUND' })
  await t.rejects(second.adjudicate(id), { code: 'CLAIM_CALLER_INVALID' })
  const asThird = (to, method) =>
    callPortalSigned(network.institution(3).client, portals[to - 1], method, { claim: id })
  await t.rejects(asThird(2, 'claim_locate'), { code: 'CLAIM_NOT_FOUND' })
  await t.rejects(claimsOffice(alex.client, portals[1]).list(), { code: 'GATEWAY_FORBIDDEN' })
  t.equal((await payer.show(id)).details, undefined, 'the payer has read nothing yet')

  const decided = await payer.adjudicate(id)
  t.same(denialsOf(decided), [
    'accepted',
    'outside-coverage',
    'no-service-record',
    'no-service-record',
  ])
  await t.rejects(asThird(4, 'claim_decision'), { code: 'CLAIM_NOT_FOUND' })
  await network.restartGateway(4)
  t.same(await payer.adjudicate(id), decided, 'the decision survives a restart')

  const again = [
    ['a', '2025-05-01'],
    ['b', '2025-07-02'],
  ]
  const other = await payer.adjudicate((await submit(third, 'B', again)).claim.id)
  t.same([other.state, ...denialsOf(other)], ['denied', 'duplicate', 'after-death'])
  const corrected = await submit(third, 'C', again)
  t.equal(corrected.isNew, true, 'a denied claim can be sent again')
  t.equal((await third.withdraw(corrected.claim.id)).state, 'cancelled')
  t.equal((await submit(officeOf(1), 'D', again)).error.code, 'CLAIM_PATIENT_UNKNOWN')

  const hiv = JSON.parse(
    new TextDecoder().decode(claimFor('E', [['a', '2025-05-01']], 'EX1000001')),
  )
  hiv.diagnosis[0].diagnosisCodeableConcept.coding[0].code = 'B20'
  const [restricted] = await third.submit(json(hiv))
  await t.rejects(payer.adjudicate(restricted.claim.id), { code: 'CLAIM_NOT_READABLE' })
  const wider = { grantee: { member: 4 }, purposes: ['HPAYMT'], days: 2, confidentialityMax: 'V' }
  await grantConsent(dead.client, wider, dead.at.tags)
  t.equal((await payer.adjudicate(restricted.claim.id)).state, 'adjudicated')
  await third.show(restricted.claim.id)
  const levels = (await billsInChart(dead))
    .filter(({ descriptor }) => restricted.claim.id.startsWith(descriptor.id))
    .map(({ descriptor }) => descriptor.confidentiality)
  t.match(levels.join(''), /^(?:RR|VV)$/, 'the response is as restricted as its claim')

  const without = (member) => portals.filter((each) => each.member !== member)
  const { bills, silent } = await listOwnBills(alex.client, alex.at, without(2))
  t.same([bills.map((bill) => bill.id), silent], [[id], [2]], 'the payer shows the bill too')
  const dispute = { bill: bills[0], reason: 'not-received' }
  await t.rejects(disputeBill(dead.client, dead.at, portals, dispute), { code: 'CLAIM_NOT_FOUND' })
  t.equal((await disputeBill(alex.client, alex.at, without(2), dispute)).dispute.state, 'open')
  await payer.resolve(id, { upheld: false })
  const relayed = await disputeBill(alex.client, alex.at, without(4), dispute)
  t.same([relayed.dispute.number, relayed.disputesLeft], [2, 4], 'each party relays three')
  await payer.resolve(id, { upheld: true })
  t.same(denialsOf(await second.show(id)), denialsOf(decided))

  const stored = (await billsInChart(alex)).map(({ bytes }) => parseResource(bytes).json)
  t.same(stored.map(({ resourceType, status }) => `${resourceType} ${status}`).sort(), [
    'Claim active',
    'ClaimResponse cancelled',
  ])

  const { record } = (await billsInChart(dead)).find(
    ({ descriptor }) =>
      descriptor.resourceType === 'Claim' && restricted.claim.id.startsWith(descriptor.id),
  )
  await eraseRecords(dead.client, [record])
  for (const office of [third, payer]) {
    await eventually(
      () => office.show(restricted.claim.id),
      ({ details }) => details === undefined,
    )
    t.ok((await office.show(other.id)).details, 'only the copies of the erased claim go')
  }

  await erasePatient(alex.client)
  for (const office of [second, payer]) t.equal((await office.show(id)).details, undefined)
}
