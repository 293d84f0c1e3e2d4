// What a visit's row says of its kind and its diagnoses.
import t from 'tap'
import { chartRows, chartTable } from '../../../cli/support/text/chart-text.ts'
import { utf8Bytes } from '../../../primitives/bytes.ts'

let count = 0
const stored = (json, descriptor = {}) => ({
  subject: new Uint8Array(32),
  record: utf8Bytes(String(++count).padEnd(32)),
  version: 1,
  section: 1,
  format: 2,
  source: { member: 1, name: 'North' },
  descriptor: { resourceType: json.resourceType, codes: [], ...descriptor },
  bytes: utf8Bytes(JSON.stringify(json)),
})
const coded = (code) => ({ coding: [{ code }] })
const ANY = 'Patient encounter procedure'
const visit = (more?, descriptor?) =>
  stored(
    {
      resourceType: 'Encounter',
      id: 'e',
      status: 'finished',
      type: [{ text: ANY }],
      class: { code: 'IMP' },
      ...more,
    },
    { title: more?.type?.[0].text ?? ANY, ...descriptor },
  )
const condition = (text, more?) => ({
  resourceType: 'Condition',
  id: text,
  code: { text },
  ...more,
})
const diagnosis = (text, more?, descriptor?) =>
  stored(condition(text, { encounter: { reference: 'Encounter/e' }, ...more }), descriptor)
const cite = (text, more?) => ({
  condition: { reference: `Condition/${text}`, display: text },
  ...more,
})
const rowOf = (...resources) => chartRows(resources)[0]
const closed = { confidentiality: 'R' }

t.test('a visit without a telling name is named by its kind', async (t) => {
  const stay = {
    period: { start: '2026-01-01', end: '2026-01-09' },
    hospitalization: { admitSource: coded('emd') },
  }
  const emergency = { class: { code: 'EMER' }, priority: coded('EM') }
  for (const [more, title] of [
    [{}, 'Hospital stay'],
    [{ priority: coded('EL') }, 'Planned admission'],
    [emergency, 'Emergency visit'],
    [{ ...emergency, ...stay }, 'Emergency admission'],
    [{ class: { code: 'OBSENC' } }, 'Observation stay'],
    [{ class: { code: 'constructor' } }, ANY],
  ])
    t.equal(rowOf(visit(more)).title, title)
  const named = visit({ type: [{ text: 'Review' }], serviceType: { text: 'Cardiology' } })
  t.hasStrict(rowOf(named), { title: 'Review', value: 'Hospital stay · Service: Cardiology' })
})

t.test('only what the sender ranks is called the main diagnosis', async (t) => {
  const [gout, sepsis, pneumonia] = ['Gout', 'Sepsis', 'Pneumonia'].map((text) => diagnosis(text))
  const admitting = cite('Sepsis', { rank: 1, use: coded('AD') })
  const contained = {
    contained: [condition('Gout')],
    diagnosis: [{ condition: { reference: '#Gout' }, rank: 1 }],
  }
  for (const [value, ...resources] of [
    [
      'Main diagnosis: Gout',
      visit({ diagnosis: [admitting, cite('Gout', { rank: 1 })] }),
      gout,
      sepsis,
    ],
    ['Main diagnosis: Gout', visit(contained)],
    [
      'Main diagnosis: Gout',
      visit(),
      sepsis,
      diagnosis('Gout', { category: [{ text: 'Principal diagnosis' }] }),
    ],
    [
      'Diagnosis: Gout',
      visit(),
      gout,
      diagnosis('Sepsis', { verificationStatus: coded('refuted') }),
    ],
    [
      'Diagnosis: Sepsis (Not confirmed)',
      visit(),
      diagnosis('Sepsis', { verificationStatus: coded('provisional') }),
    ],
    ['Among 3 diagnoses: Sepsis; Pneumonia', visit(), gout, pneumonia, sepsis],
    ['Reason: Fall', visit({ reasonCode: [{ text: 'Fall' }] })],
    ['', visit({ id: 'other' }), gout],
  ])
    t.equal(rowOf(...resources).value, value)
  t.match(chartTable([visit(), gout]), /Hospital stay +Diagnosis: Gout/)
})

t.test('a visit does not disclose a diagnosis', async (t) => {
  const ranked = { diagnosis: [cite('HIV', { rank: 1 })], reasonReference: [cite('HIV').condition] }
  const hiv = diagnosis('HIV', {}, closed)
  t.equal(rowOf(visit(ranked)).value, '', 'one that the reader lacks')
  t.equal(rowOf(visit(ranked), hiv, diagnosis('Gout')).value, 'Among 2 diagnoses: Gout')
  t.match(rowOf(visit(ranked, closed), hiv).value, 'Main diagnosis: HIV')
})
