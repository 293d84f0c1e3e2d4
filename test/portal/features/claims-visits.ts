// Claims that cite no visit, a hospital's claim and Synthea's claims, through the gateways.
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { createClient, createWallet, publicKeysOf } from '../../../client/index.ts'
import { allowPayer, claimsOffice, runImport } from '../../../main/sdk/portal.ts'
import { enrol } from '../../../institution/enrolment/enrolment.ts'
import { toHex, utf8Bytes } from '../../../primitives/bytes.ts'
import { example, encounter, uncited837 } from '../../helpers/inputs/claim-files.ts'
import { CORPUS_ABSENT, corpusPath } from '../../helpers/corpus.ts'

const portalOf = (network, member) => ({ member, portal: network.gateway(member).portal })
export const officeOf = (network, member) =>
  claimsOffice(network.institution(member).client, portalOf(network, member))

/** Enrols the patient of a bundle at member 2, with a consent for the payer. */
export async function admit(network, bytes) {
  const institution = network.institution(2)
  const wallet = createWallet({ chain: network.chain.id })
  const { tagKey } = wallet.addRelation(2)
  const card = { ...publicKeysOf(wallet.keys(0)), tagKey }
  const { account: patient } = await enrol(institution, 'patient', card)
  wallet.setAccount(0, patient)
  const file = { name: 'chart.json', bytes }
  await runImport(institution.client, portalOf(network, 2), file, { account: toHex(patient) })
  const account = wallet.account(0)
  const { transport } = institution.client
  const client = createClient({ chain: network.chain, transport, account })
  await allowPayer(client, { account, member: 2, patient, tags: wallet.tags(0) }, 4, async () => {})
}

export function chartOf(given, visits) {
  const name = [{ family: 'Okafor', given: [given] }]
  const patient = { resourceType: 'Patient', id: given, name, birthDate: '1971-04-12' }
  const subject = { reference: `Patient/${given}` }
  const resources = [patient, ...visits.map((visit) => ({ ...visit, subject }))]
  const entry = resources.map((resource) => ({ resource }))
  return utf8Bytes(JSON.stringify({ resourceType: 'Bundle', type: 'collection', entry }))
}

export async function visitRules(t, network, { withSynthea }) {
  const provider = officeOf(network, 2)
  const payer = officeOf(network, 4)
  const restricted = {
    security: [{ system: 'http://terminology.hl7.org/CodeSystem/v3-Confidentiality', code: 'R' }],
  }
  await Promise.all([
    payer.setPlan(
      example('plan.yaml').replace('fees:', "fees:\n  - { code: '0120', allowed: 100 }"),
    ),
    admit(
      network,
      chartOf('Nia', [
        encounter('private', '2025-03-02T09:00:00-05:00', undefined, { meta: restricted }),
        encounter('evening', '2025-03-02T22:30:00-05:00'),
        encounter('off', '2025-03-09', undefined, { status: 'cancelled' }),
        encounter('secret', '2025-03-23', undefined, { meta: restricted }),
        encounter('stay', '2025-04-01', '2025-04-04'),
      ]),
    ),
    admit(network, chartOf('Ada', [encounter('twin', '2025-03-16')])),
  ])
  const submit = async (text) => (await provider.submit(utf8Bytes(text)))[0]
  const visitOn = (day) => uncited837('P', [`SV1*HC:99213*125*UN*1~DTP*472*D8*${day}`])
  const payableOf = async (text) => (await payer.adjudicate((await submit(text)).claim.id)).payable

  t.equal(await payableOf(visitOn('20250302')), 63_00, 'the visit that the payer may read')
  t.equal((await submit(visitOn('20250302'))).isNew, false)
  for (const [day, why] of [
    ['20250303', "the evening visit's day in UTC"],
    ['20250309', 'a cancelled visit'],
    ['20250316', "her twin's visit"],
  ])
    t.equal((await submit(visitOn(day))).error?.code, 'CLAIM_NO_SERVICE_RECORD', why)
  const secret = await submit(visitOn('20250323'))
  const none = await submit(visitOn('20250324'))
  t.strictSame(secret.error, none.error, 'a restricted visit is refused as no visit is')
  const citing = 'SV1*HC:99213*125*UN*1~PWK*OZ*EL***AC*Encounter/secret~DTP*472*D8*20250323'
  t.equal((await submit(uncited837('P', [citing]))).isNew, true, 'a citation bills it')
  const unborn = visitOn('20250402').replace('19710412', '')
  t.equal((await submit(unborn)).error?.code, 'CLAIM_PATIENT_UNKNOWN', 'a name is not enough')

  const room = (nights, dates) => uncited837('I', [`SV2*0120**${nights * 500}*DA*${nights}`], dates)
  t.equal(await payableOf(room(1, '20250402-20250403')), 72_00, 'a night inside a stay')
  t.equal(await payableOf(room(3, '20250401-20250404')), 144_00, 'only the other two nights')

  const corpus = corpusPath('fhir/synthea')
  const skip = withSynthea ? corpus === undefined && CORPUS_ABSENT : 'only at full size'
  await t.test("Synthea's claims", { skip, timeout: 0 }, async (t) => {
    for (const name of globSync('[A-Z]*.json', { cwd: corpus }).sort()) {
      const bytes = readFileSync(join(corpus, name))
      await admit(network, bytes)
      const results = await provider.submit(bytes)
      const refused = results.flatMap(({ error }) => error?.code ?? [])
      const others = refused.filter((code) => code !== 'CLAIM_DUPLICATE')
      t.same(others, [], `${name}: ${results.length} claims, ${refused.length} refused`)
    }
  })
}
