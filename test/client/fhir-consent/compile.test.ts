// What a Consent compiles to, and what is refused with which path.
import t from 'tap'
import { actorReferences, compileFhirConsent } from '../../../client/fhir-consent/index.ts'
import { FOLDED_TOPICS, TOPIC_SYNONYMS, TOPICS } from '../../../client/fhir-consent/vocabulary.ts'
import { topicFacets } from '../../../interop/fhir/facets.ts'
import { SENSITIVITY_BY_LABEL } from '../../../interop/fhir/sensitivity-table.ts'
import { NO_END } from '../../../primitives/calls/directives/directives.ts'
import {
  action,
  actor,
  compile,
  concept,
  consentWith,
  data,
  dictionary,
  hl7,
  level,
  purpose,
  refusalOf,
  resolveActor,
  topic,
  type,
} from '../../helpers/inputs/fhir-consent.ts'
import { rulingOn } from './ruling.ts'

const permit = (more = {}) => consentWith({ type: 'permit', ...more })
const except = (more) => permit({ provision: [{ type: 'deny', ...more }] })
const rootOf = (consent) => compile(consent).terms.rules[0]
const times = (count, make) => Array.from({ length: count }, (_, i) => make(i))
const loinc = (code, system = 'http://loinc.org') => concept({ system, code })
const under = (code) => ({ policyRule: concept(topic(code)) })
const modifier = { modifierExtension: [{ url: 'https://example.org/x', valueBoolean: true }] }

t.test('what cannot be represented is refused with its path', async (t) => {
  const nest = (depth) => ({ type: 'deny', ...(depth > 1 && { provision: [nest(depth - 1)] }) })
  const instances = (from) => times(500, (i) => data('instance', `Observation/${from}-${i}`))
  const whole = (changes) => consentWith({ type: 'permit' }, changes)
  const cases = [
    [null, ''],
    [[permit()], ''],
    [whole({ resourceType: 'Bundle' }), '.resourceType'],
    [whole({ status: 'Active' }), '.status'],
    [whole({ patient: undefined }), '.patient'],
    [whole({ patient: { display: 'Ann' } }), '.patient'],
    [whole({ scope: concept(hl7('consentscope', 'adr')) }), '.scope.coding[0].code'],
    [whole({ implicitRules: 'https://example.org/rules' }), '.implicitRules'],
    [whole(modifier), '.modifierExtension[0]'],
    [whole({ policy: [{ uri: 'urn:x', ...modifier }] }), '.policy[0].modifierExtension[0]'],
    [whole({ decision: 'deny' }), '.decision'],
    [whole({ except: [{ type: 'deny' }] }), '.except'],
    [consentWith([{ type: 'permit' }]), '.provision'],
    [consentWith(undefined), '.provision.type'],
    [consentWith({ purpose: [purpose('TREAT')] }), '.provision.type'],
    [consentWith({ actor: [actor('Practitioner/a')] }, under('OPTOUT')), '.provision.type'],
    [permit({ provision: [{ class: [type('Patient')] }] }), '.provision.provision[0].type'],
    [except(modifier), '.provision.provision[0].modifierExtension[0]'],
    [permit({ purposes: [purpose('TREAT')] }), '.provision.purposes'],
    [permit({ purpose: [] }), '.provision.purpose'],
    [permit({ purpose: null }), '.provision.purpose'],
    [permit({ purpose: purpose('TREAT') }), '.provision.purpose'],
    [permit({ purpose: [purpose('TRAET')] }), '.provision.purpose[0].code'],
    [permit({ purpose: [{ code: 'TREAT' }] }), '.provision.purpose[0].system'],
    [permit({ purpose: [hl7('v3-PurposeOfUse', 'TREAT')] }), '.provision.purpose[0].system'],
    [permit({ period: {} }), '.provision.period'],
    [permit({ period: { end: '2023-02-29' } }), '.provision.period.end'],
    [permit({ period: { end: '2023-02-01T10:00:00' } }), '.provision.period.end'],
    [permit({ period: { end: '1969' } }), '.provision.period.end'],
    [permit({ period: { start: '2023-02', end: '2023-01' } }), '.provision.period.end'],
    [permit({ period: { start: '2023', _end: { extension: [] } } }), '.provision.period._end'],
    [permit({ dataPeriod: { start: '2023-02-01T10:00:00Z' } }), '.provision.dataPeriod.start'],
    [permit({ dataPeriod: { end: '2023-02-01T23:59:59+01:00' } }), '.provision.dataPeriod.end'],
    [permit({ dataPeriod: { end: '2101' } }), '.provision.dataPeriod.end'],
    [permit({ actor: [actor('Device/d')] }), '.provision.actor[0].reference'],
    [
      permit({ actor: [actor('Practitioner/a', 'INF')] }),
      '.provision.actor[0].role.coding[0].code',
    ],
    [permit({ actor: [actor('Organization/2', 'CST')] }), '.provision.actor[0].reference'],
    [
      permit({ actor: [{ ...actor('Group/g'), ...modifier }] }),
      '.provision.actor[0].modifierExtension[0]',
    ],
    [
      permit({
        actor: [
          actor({
            reference: 'Organization/2',
            identifier: { system: 'urn:stele:member', value: '3' },
          }),
        ],
      }),
      '.provision.actor[0].reference',
    ],
    [permit({ action: [{ text: 'read' }] }), '.provision.action[0]'],
    [permit({ action: [action('delete')] }), '.provision.action[0].coding[0].code'],
    [permit({ securityLabel: [level('N'), topic('NORDSCLCD')] }), '.provision.securityLabel[1]'],
    [permit({ securityLabel: [topic('PSYTHPN')] }), '.provision.securityLabel[0]'],
    [permit({ class: [type('Observaton')] }), '.provision.class[0]'],
    [permit({ class: [{ system: 'urn:ietf:bcp:13', code: 'text/xml' }] }), '.provision.class[0]'],
    [permit({ code: [loinc('718-7', 'http://lonic.org')] }), '.provision.code[0].coding[0]'],
    [permit({ code: [loinc('7\u00000')] }), '.provision.code[0].coding[0].code'],
    [permit({ code: [concept(topic('PSY'))] }), '.provision.code[0].coding[0]'],
    [permit({ data: [data('dependents', 'Encounter/e')] }), '.provision.data[0].meaning'],
    [permit({ data: [data('related', 'Task/t')] }), '.provision.data[0].reference'],
    [
      permit({ data: [data('instance', 'Observation/o/_history/2')] }),
      '.provision.data[0].reference',
    ],
    [permit({ data: [data('instance', 'urn:uuid:1')] }), '.provision.data[0].reference'],
    [permit({ actor: times(33, (i) => actor(`Practitioner/${i}`)) }), '.provision.actor[32]'],
    [
      permit({ purpose: times(17, (i) => ({ system: 'urn:s', code: `${i}` })) }),
      '.provision.purpose[16]',
    ],
    [permit({ code: times(513, (i) => loinc(`${i}`)) }), '.provision.code'],
    [permit({ provision: times(32, () => nest(1)) }), '.provision.provision[31]'],
    [consentWith(nest(5)), `.provision${'.provision[0]'.repeat(4)}`],
    [permit({ provision: times(8, (i) => ({ type: 'deny', data: instances(i) })) }), '.provision'],
  ]
  for (const [consent, path] of cases) {
    const tags = dictionary()
    t.equal(refusalOf(consent, tags)?.path, `Consent${path}`)
    t.strictSame(tags.meanings(), [], 'the dictionary is as it was')
  }
  t.equal(refusalOf(consentWith(nest(4))), undefined)
  t.equal(refusalOf(permit({ provision: times(31, () => nest(1)) })), undefined)
})

t.test('a period includes both ends, at the precision in which they are written', async (t) => {
  const ms = (text) => BigInt(Date.parse(text))
  for (const [period, from, until] of [
    [{ start: '2024', end: '2024' }, ms('2024-01-01'), ms('2025-01-01')],
    [{ start: '2024-02', end: '2024-02' }, ms('2024-02-01'), ms('2024-03-01')],
    [{ start: '1964-01-01', end: '2024-02-29' }, 0n, ms('2024-03-01')],
    [{ start: '2024-03-01T00:30:00+02:00' }, ms('2024-02-29T22:30Z'), NO_END],
    [{ end: '2016-12-31T23:59:60Z' }, 0n, ms('2017-01-01')],
    [{ end: '2024-01-01T10:00:00.25-05:00' }, 0n, ms('2024-01-01T15:00:00.251Z')],
    [{ end: '9999-12-31' }, 0n, NO_END],
  ])
    t.has(rootOf(permit({ period })), { from, until }, JSON.stringify(period))
})

t.test('status, base policy and scope', async (t) => {
  const termsOf = (provision, changes) => compile(consentWith(provision, changes)).terms
  for (const status of ['draft', 'proposed', 'rejected', 'inactive', 'entered-in-error'])
    t.equal(termsOf({ type: 'permit' }, { status }).active, false, status)
  t.has(termsOf({ type: 'permit' }, under('OPTIN')), { active: true, exclusive: true })
  t.equal(termsOf({ type: 'deny' }).exclusive, true)
  t.equal(termsOf({ type: 'deny' }, under('OPTIN')).exclusive, false)
  t.equal(termsOf({ type: 'deny', action: [action('collect')] }).exclusive, false)
  t.equal(termsOf({ type: 'deny', action: [action('collect'), action('use')] }).exclusive, true)
  const research = { scope: concept(hl7('consentscope', 'research')) }
  t.strictSame(termsOf({ type: 'permit' }, research).rules[0].purposes, ['HRESCH'])

  const optIn = consentWith(undefined, under('OPTIN'))
  t.equal(rulingOn(optIn, {}), 'permit')
  t.equal(rulingOn(optIn, {}, { purpose: 'HRESCH' }), 'none')
  t.equal(rulingOn(optIn, { meta: { security: [level('R')] } }), 'none')
  t.equal(rulingOn(consentWith(undefined, under('OPTOUT')), {}), 'deny')
})

t.test('a permit of access opens reading, and a refusal closes every way out', async (t) => {
  const access = { action: [action('access')] }
  t.equal(rulingOn(permit(access), {}), 'permit')
  t.equal(rulingOn(permit(access), {}, { action: 'export' }), 'none')
  t.equal(rulingOn(except(access), {}, { action: 'export' }), 'deny')
  t.equal(rulingOn(except(access), {}, { action: 'write' }), 'permit')
})

t.test('topics are those that the importer writes', async (t) => {
  const known = [
    ...[...TOPICS.keys()].map((code) => [code, code]),
    ...TOPIC_SYNONYMS,
    ...FOLDED_TOPICS,
  ]
  t.strictSame(Object.fromEntries(known), SENSITIVITY_BY_LABEL)
  const labelled = (code) => ({ meta: { security: [topic(code)] } })
  for (const code of TOPICS.keys()) {
    for (const { value: whole } of topicFacets([code])) {
      t.equal(rulingOn(except({ securityLabel: [topic(whole)] }), labelled(code)), 'deny')
      t.equal(rulingOn(except({ securityLabel: [topic(code)] }), labelled(whole)), 'deny')
      const opened = rulingOn(permit({ securityLabel: [topic(code)] }), labelled(whole))
      t.equal(opened, code === whole ? 'permit' : 'none', `${code} and ${whole}`)
    }
  }
  t.equal(rulingOn(except({ securityLabel: [topic('ETH')] }), labelled('OPIOIDUD')), 'deny')
  t.equal(rulingOn(except({ securityLabel: [topic('PSY')] }), labelled('HIV')), 'permit')
})

t.test('codes, categories and references match in their other spellings', async (t) => {
  const oid = 'urn:oid:2.16.840.1.113883.6.1'
  const laboratory = hl7('observation-category', 'laboratory')
  const npi = { system: 'http://hl7.org/fhir/sid/us-npi', value: '999' }
  for (const [provision, resource] of [
    [{ code: [loinc('718-7', oid)] }, { code: loinc('718-7') }],
    [{ code: [loinc('718-7')] }, { code: loinc('718-7', oid) }],
    [{ code: [concept(laboratory)] }, { code: loinc('718-7'), category: [concept(laboratory)] }],
    [{ class: [laboratory] }, { category: [concept(laboratory)] }],
    [{ data: [data('instance', 'https://a.example/fhir/Observation/x')] }, { id: 'x' }],
    [{ data: [data('related', 'Encounter/e')] }, { encounter: { reference: 'urn:uuid:e' } }],
    [{ data: [data('related', 'Encounter/e')] }, { resourceType: 'Encounter', id: 'e' }],
    [
      { actor: [actor('Practitioner/a', 'AUT')] },
      { performer: [{ reference: 'https://a.example/Practitioner/a/_history/1' }] },
    ],
    [
      { actor: [actor({ identifier: npi }, 'AUT')] },
      { performer: [{ reference: `Practitioner?identifier=${npi.system}|999` }] },
    ],
  ]) {
    t.equal(rulingOn(except(provision), resource), 'deny', JSON.stringify(provision))
    t.equal(rulingOn(except(provision), {}), 'permit')
  }
})

t.test('an open end of a data period reaches the placeholder years', async (t) => {
  const before = except({ dataPeriod: { end: '2020-06-15' } })
  const since = except({ dataPeriod: { start: '2020-06-15', end: '9999-12-31' } })
  for (const [consent, effectiveDateTime, expected] of [
    [before, '0001-01-01', 'deny'],
    [before, '1900-01-01', 'deny'],
    [before, '9999-12-31', 'permit'],
    [since, '2100-12-31', 'deny'],
    [since, '9999-12-31', 'deny'],
    [since, '0001-01-01', 'permit'],
  ])
    t.equal(rulingOn(consent, { effectiveDateTime }), expected, effectiveDateTime)
})

t.test('actorReferences lists exactly what the compiler asks for', async (t) => {
  const consent = permit({
    actor: [
      actor({ reference: 'Practitioner/a', display: 'Dr\u001b A' }),
      actor('Organization/1', 'CST'),
      actor('Practitioner/b', 'AUT'),
      actor({ identifier: { system: 'urn:stele:role', value: 'nurse' } }),
    ],
    provision: [{ type: 'deny', actor: [actor('Practitioner/a'), actor('Group/g', 'PRCP')] }],
  })
  const listed = actorReferences(consent)
  t.has(listed[0], { path: 'Consent.provision.actor[0].reference', display: 'Dr? A' })
  const asked = new Set()
  const recording = (reference, role) =>
    asked.add(`${role} ${reference}`) && resolveActor(reference)
  compileFhirConsent(consent, { tags: dictionary(), resolveActor: recording, custodian: 1 })
  const expected = ['IRCP Practitioner/a', 'CST Organization/1', 'PRCP Group/g']
  t.strictSame([...asked], expected)
  t.strictSame(
    listed.map(({ role, reference }) => `${role} ${reference}`),
    expected,
  )
})

t.test('warnings name what the patient may not expect', async (t) => {
  const paths = (consent) => compile(consent).warnings.map(({ path }) => path)
  t.strictSame(paths(permit({ securityLabel: [level('N')] })), [])
  t.strictSame(paths(except({ securityLabel: [topic('PSY')] })), [
    'Consent.provision.provision[0].securityLabel[0]',
    'Consent.provision',
  ])
  t.strictSame(paths(consentWith({ type: 'deny' }, { policy: [{ uri: 'urn:p' }] })), [
    'Consent.policy[0]',
  ])
})
