// Export of what no Consent produced: grants, foreign conditions and tags of unknown meaning.
import t from 'tap'
import { compileConsent } from '../../../client/consent-choices.ts'
import { compileDirective } from '../../../client/directives/choices.ts'
import { meansTheSame } from '../../../client/directives/stored.ts'
import { compileFhirConsent, exportFhirConsent } from '../../../client/fhir-consent/index.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { createTagDictionary } from '../../../privacy/tags.ts'
import { ruleOf, termsOf } from '../../helpers/worlds/consent-world.ts'
import {
  accountOf,
  action,
  actor,
  compile,
  concept,
  consentWith,
  data,
  dictionary,
  level,
  purpose,
  roundTrip,
  topic,
  type,
} from '../../helpers/inputs/fhir-consent.ts'
import { labelled, matcherOf } from './ruling.ts'

const patient = accountOf('patient')
const haemoglobin = { system: 'http://loinc.org', code: '718-7' }

t.test('a grant becomes an additive permit that opens the same entries', async (t) => {
  const tags = dictionary()
  const choices = { grantee: { member: 1 }, purposes: ['TREAT'], from: '2024-03-01', days: 31 }
  const terms = compileConsent(
    { ...choices, types: ['Observation'], codes: [haemoglobin] },
    tags,
    0,
  )
  const nameActor = ({ kind }) =>
    kind === 'member' ? { display: 'North' } : { reference: 'Patient/p' }
  const row = { id: accountOf('id'), patient, terms, version: 2, sinceMs: 1000n }
  const exported = exportFhirConsent(row, { tags, nameActor })
  t.has(exported, { id: toHex(row.id), status: 'active', dateTime: '1970-01-01T00:00:01.000Z' })
  t.strictSame(exported.provision, {
    type: 'permit',
    period: { start: '2024-03-01', end: '2024-03-31' },
    actor: [actor({ identifier: { system: 'urn:stele:member', value: '1' }, display: 'North' })],
    action: [action('access')],
    securityLabel: ['U', 'L', 'M', 'N'].map(level),
    purpose: [purpose('TREAT')],
    class: [type('Observation')],
    code: [concept(haemoglobin)],
  })
  const again = compileFhirConsent(exported, { tags, resolveActor: () => undefined })
  t.has(again, { patient: 'Patient/p', patientAccount: patient, terms: { exclusive: false } })
  const matcher = matcherOf(again.terms, { timeMs: terms.from })
  const on = (fields) => matcher.rulingsOn(labelled(fields))[0].effect
  t.equal(on({ code: concept(haemoglobin) }), 'permit')
  t.equal(on({ code: concept(haemoglobin), meta: { security: [level('R')] } }), 'none')
  t.equal(on({}), 'none')
  t.equal(exportFhirConsent({ ...row, state: 'revoked' }, { tags }).status, 'inactive')

  const both = compileConsent({ ...choices, types: ['Observation'], classes: ['device'] }, tags, 0)
  const { exported: limited, again: rules } = roundTrip(both, tags)
  t.equal(limited.provision.modifierExtension[0].url, 'urn:stele:consent-filter')
  t.equal(matcherOf(rules, { timeMs: both.from }).rulingsOn(labelled({}))[0].effect, 'none')
})

t.test('exceptions are standard elements, which another account can import', async (t) => {
  const permit = { effect: 'permit', actors: [{ member: 1 }], purposes: ['TREAT'] }
  for (const [exception, expected] of [
    [{ topics: ['psychiatry'] }, { securityLabel: [topic('MH')] }],
    [{ types: ['Condition'] }, { class: [type('Condition')] }],
    [{ codes: [haemoglobin] }, { code: [concept(haemoglobin)] }],
    [{ codes: [{ system: 'http://snomed.info/sct', code: '35489007' }] }, { code: [{}] }],
    [{ authors: ['Practitioner/7'] }, { data: [{ reference: { reference: 'Practitioner/7' } }] }],
    [
      { topics: ['hiv', 'genetics'], dataUntil: '2019-06' },
      { securityLabel: [topic('GDIS'), topic('HIV')], dataPeriod: { end: '2019-06-30' } },
    ],
  ]) {
    const choices = { ...permit, exceptions: [{ effect: 'deny', ...exception }] }
    const [tags, other] = [1, 2].map((n) => createTagDictionary(new Uint8Array(32).fill(n)))
    const exported = exportFhirConsent(
      { patient, terms: compileDirective(choices, tags, 0) },
      { tags },
    )
    t.has(exported.provision.provision[0], expected)
    t.notMatch(JSON.stringify(exported), /modifierExtension|urn:stele:tag/)
    const { terms } = compileFhirConsent(exported, { tags: other, resolveActor: () => undefined })
    t.ok(meansTheSame(terms, compileDirective(choices, other, 0), 0), JSON.stringify(exception))
  }
})

t.test(
  'with the key alone, dates, topics and types are named and the rest is marked',
  async (t) => {
    const named = {
      securityLabel: [topic('PSY')],
      class: [type('Condition')],
      dataPeriod: { start: '2019-11-17', end: '2022-02-03' },
    }
    const { terms } = compile(
      consentWith({
        type: 'deny',
        ...named,
        code: [concept(haemoglobin)],
        purpose: [{ system: 'urn:study', code: 'one' }],
        data: [data('authoredby', 'Practitioner/a')],
      }),
    )
    const { exported, again } = roundTrip(terms, dictionary())
    t.strictSame(again, terms)
    t.has(exported.provision, named)
    t.match(exported.provision, {
      code: [{ coding: [{ system: 'urn:stele:tag', display: /does not know/ }] }],
      purpose: [{ system: 'urn:stele:local-purpose', display: /does not know/ }],
      data: [{ meaning: 'authoredby', reference: { display: /does not know/ } }],
    })
  },
)

t.test('Stele actors, actions and conditions without a FHIR element come back', async (t) => {
  const tags = dictionary()
  const source = tags.add({ kind: 'source', system: 'urn:stele:importer', value: 'ward' })
  const none = { levels: [], classes: [], kinds: [], tags: [], doubtful: [] }
  const terms = termsOf([
    ruleOf('deny', {
      actors: [
        { kind: 'role', value: 2 },
        { kind: 'specialty', value: 5 },
        { kind: 'role', value: 99 },
      ],
      actions: ['read', 'reshare'],
      labels: { ...none, classes: ['genomic'] },
      filters: [{ ...none, kinds: ['source'], tags: [source] }],
    }),
  ])
  const { exported, again } = roundTrip(terms, tags)
  t.strictSame(again, terms)
  t.strictSame(exported.policyRule, concept(topic('OPTIN')))
  const values = exported.provision.actor.map(({ reference }) => reference.identifier.value)
  t.strictSame(values, ['nurse', 'psychiatry', '99'])
  t.match(JSON.stringify(exported.provision.modifierExtension), 'source urn:stele:importer|ward')
})
