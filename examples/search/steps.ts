/** The steps of the search demo. Each throws if the network does anything else than it says. */
import assert from 'node:assert/strict'
import { breakGlass } from '../../client/emergency/index.ts'
import * as stele from '../../client/index.ts'
import { NO_IDENTITY } from '../../custodian-api/patients/patient-identity.ts'
import { enrolPatient } from '../../institution/enrolment/enrolment.ts'
import { toHex } from '../../primitives/bytes.ts'
import type { Person } from '../shared/cast.ts'
import { idsOf } from '../shared/fhir.ts'
import type { Say, Step } from '../shared/run-demo.ts'
import { LIAR, whileLying } from './liar.ts'
import { HBA1C, HOSPITALS, identifierOf, LOINC } from './scene.ts'
import type { Scene } from './scene.ts'

const QUESTION = {
  where: [{ code: `${LOINC}|${HBA1C}` }],
  since: '2025-03-01',
  purpose: 'HRESCH',
  details: { who: 'Dr Osei', device: 'demo', reason: 'diabetes study' },
} as const
const CONSENTED = ['ana-hba1c', 'ben-hba1c']

const { system, value } = identifierOf('carla')
const CARLA = {
  identifier: `${system}|${value}`,
  details: { who: 'Dr Rao', device: 'demo', reason: 'unconscious after a fall' },
}

/** Checks that the result is complete, and has exactly the hits of those who consented. */
function expectConsented({ hits, complete, next }: stele.SearchResult): void {
  assert.deepEqual(hits.map(({ descriptor }) => descriptor?.id).sort(), CONSENTED)
  assert.deepEqual({ complete, next }, { complete: true, next: null })
}

async function auditOf({ client }: Person): Promise<string[]> {
  const { entries } = await stele.listAudit(client)
  return (await stele.describeAudit(client, entries)).entries.map(({ sentence }) => sentence)
}

async function research({ stage, ana, ben, carla, dan, osei }: Scene, say: Say): Promise<void> {
  const consent = ({ client, wallet }: Person, purpose: 'HRESCH' | 'TREAT'): Promise<unknown> =>
    stele.grantConsent(
      client,
      { grantee: { account: osei.id }, purposes: [purpose], days: 30 },
      wallet.tags(0),
    )
  await Promise.all([consent(ana, 'HRESCH'), consent(ben, 'HRESCH'), consent(dan, 'TREAT')])
  say('all four have HbA1c results; Ana and Ben consent to research, Dan only to treatment')
  await Promise.all(HOSPITALS.map((member) => stage.stopCustodian(member)))
  say('both custodians are stopped')

  const result = await stele.search(osei.client, QUESTION)
  expectConsented(result)
  assert.deepEqual(result.faults, [])
  for (const { descriptor, source } of result.hits)
    say(`Dr Osei finds ${descriptor!.id} at ${source.name}`)

  const trails = await Promise.all([ana, ben, carla, dan].map(auditOf))
  assert.deepEqual(
    trails.map(({ length }) => length),
    [1, 1, 0, 0],
  )
  say(`Ana's audit trail: ${trails[0]![0]}`)
  say('the trails of Carla and Dan are empty')
  assert.deepEqual(
    idsOf(await stele.fetchHits(osei.client, { ...QUESTION, hits: result.hits })),
    CONSENTED,
  )
  say('Dr Osei reads both results')
}

async function refuseClerk({ clerk }: Scene, say: Say): Promise<void> {
  const code = 'CLIENT_SEARCH_FORBIDDEN'
  const details = { ...QUESTION.details, who: clerk.name }
  for (const purpose of ['HRESCH', 'TREAT'] as const)
    await assert.rejects(stele.search(clerk.client, { ...QUESTION, purpose, details }), { code })
  say(`${clerk.name} asks the same, for research and for treatment, and gets ${code}`)
}

async function catchLiar({ stage, osei }: Scene, say: Say): Promise<void> {
  // A search uses the first quorum of answers, which always includes the node that it is sent to.
  const transport = stele.http(stage.urls[LIAR - 1]!)
  const client = stele.createClient({
    transport,
    chain: stage.chain,
    account: osei.wallet.account(0),
  })
  const { name } = stage.nodes[LIAR - 1]!
  say(`the node of ${name} now leaves a patient out of its answers`)
  const result = await whileLying(stage, () => stele.search(client, QUESTION))
  assert.deepEqual(result.faults, [{ node: LIAR, code: 'SEARCH_HIT_OMITTED' }])
  say(`the search names node ${LIAR} (${name}): SEARCH_HIT_OMITTED`)
  expectConsented(result)
  say('Dr Osei still gets both hits, from the other nodes')
}

async function findInEmergency({ carla, rao }: Scene, say: Say): Promise<void> {
  const ordinary = await stele.findPatient(rao.client, CARLA)
  assert.deepEqual([ordinary.accounts, ordinary.complete], [[], true])
  say("Dr Rao has no consent, so an ordinary lookup of Carla's national number finds nobody")

  const { accounts } = await stele.findPatient(rao.client, { ...CARLA, emergency: true })
  const subjects = accounts.map(({ subject }) => subject)
  assert.deepEqual(subjects.map(toHex), [toHex(carla.id)])
  assert.equal((await auditOf(carla)).length, 1)
  say(
    `an emergency lookup finds her account at ${accounts[0]!.source.name}, and enters her audit trail`,
  )

  const summary = idsOf(await breakGlass(rao.client, { subjects, details: CARLA.details }))
  assert.deepEqual(summary, ['carla', 'carla-allergy'])
  say(`Dr Rao breaks the glass with that account and reads ${summary.join(', ')}`)
}

async function stopDuplicate({ stage, members, carla }: Scene, say: Say): Promise<void> {
  await stage.restartCustodian(carla.member)
  const { institution } = members[carla.member - 1]!
  const wallet = stele.createWallet({ chain: stage.chain.id })
  const { tagKey } = wallet.addRelation(carla.member)
  const card = { ...stele.publicKeysOf(wallet.keys(0)), tagKey: tagKey! }
  const enrolWith = (number: string): ReturnType<typeof enrolPatient> =>
    enrolPatient(
      institution,
      card,
      { ...NO_IDENTITY, identifiers: [{ system, value: number }] },
      false,
    )

  say("the custodian is back, and a stranger gives Carla's number, spelled with a space")
  await assert.rejects(enrolWith(value.replace('-', ' ')), { code: 'PATIENT_MISMATCH' })
  const reviews = await institution.custodian.reviews('list', {})
  assert.deepEqual(
    reviews.map(({ reason, account, others }) => [reason, account, others.map(toHex)]),
    [['duplicate', null, [toHex(carla.id)]]],
  )
  say('the enrolment stops with PATIENT_MISMATCH, and waits in the review queue')
  assert.equal((await enrolWith('8516-4437')).isNew, true)
  say('it made no account: with an unused number, the same card gets its first')
}

export const STEPS: readonly Step<Scene>[] = [
  ['a researcher finds only consenting patients, with the custodians stopped', research],
  ['a clerk is refused', refuseClerk],
  ['a node that hides a hit is caught and named', catchLiar],
  ['an emergency physician finds a patient by identifier', findInEmergency],
  ['a duplicate enrolment is stopped', stopDuplicate],
]
