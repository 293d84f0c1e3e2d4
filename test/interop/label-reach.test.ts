// How far a label reaches in a document, and which screening answers close a note.
import t from 'tap'
import { readBundle } from '../../interop/fhir/bundle.ts'
import { createLabeller } from '../../interop/labels/labeller.ts'

const isClosed = (text, labeller = createLabeller()) =>
  labeller.judge('Binary', { data: Buffer.from(text).toString('base64') }).confidentiality !== 'N'

t.test('a negative screening leaves a note open', async (t) => {
  const negative = [
    'Knee pain. Intimate partner violence screen: negative. Review in May.',
    'Screened for intimate partner violence: negative.',
    'Routine screening for intimate partner violence was negative.',
    'Screening for domestic abuse (HARK): negative\r\nDepression screening negative (PHQ-2 = 0).',
    'Patient denies intimate partner violence and feels safe at home.',
    'Social history: denies tobacco, alcohol or illicit drug use.',
    'Psychiatric: Negative for depression, anxiety and suicidal ideation.',
    'No history of depression or\nanxiety.',
    '- PHQ-9: 2/27\n- AUDIT-C score 1, negative',
    'Have you been afraid of your partner in the past year? No',
    'In the past year, have you been afraid of your partner or ex-partner? No.',
    'Intimate partner violence (IPV) screening: patient denies.',
    'Denies any current or past domestic violence.',
    'Denies suicidal ideation, plan or intent.',
    'She was asked about intimate partner violence and denied it.',
    'Depression screening was negative with a PHQ-2 score of 0.',
    'Intimate partner violence screening: no concerns (patient feels safe at home)',
    'Denies illicit drug use. Quit smoking in 2010.',
    'Denies domestic violence. Feels safe at home. No fever.',
    'Negative for depression. Positive for cough.',
    '1. Depression screen: negative\n2. Knee pain',
    'Lives alone, denies domestic violence.',
    '<table><tr><td>Depression screen</td><td>Negative</td></tr></table>',
  ]
  t.same(
    negative.filter((text) => isClosed(text)),
    [],
  )
  const lists = [{ codes: [], labels: [], words: [{ words: ['depression'], level: 'R' }] }]
  t.ok(isClosed('Denies depression.', createLabeller({ lists })), "an institution's words count")
})

t.test('a positive or unclear one closes it', async (t) => {
  const telling = [
    'Intimate partner violence screen: positive.',
    'Intimate partner violence screen: declined.',
    'Domestic abuse screen: no answer',
    'Depression screening (procedure)',
    'Depression screen not negative.',
    'Depression screen negative last year, now positive.',
    'Denies domestic violence, but has bruises.',
    'Unexplained bruises, denies domestic violence.',
    'Denies abuse. However, her partner answers for her.',
    'Denies chest pain, reports anxiety.',
    'No fever, depression.',
    'No fever and anxiety.',
    'Depression: denies suicidal ideation.',
    'Depression, no suicidal ideation.',
    'Depression - no change',
    'Depression\nNo known allergies',
    'No illicit drug use\nsince March.',
    'No longer denies alcohol abuse.',
    'Husband denies abuse.',
    'Depression screen: negative; repeat today: positive.',
    'Denies suicidal ideation; endorses a plan.',
    'Denies illicit drug use. Last used in March.',
    'Denies IV drug use. Quit in 2019.',
    'Alcohol abuse - patient denies. Wife reports a bottle a day.',
    'Bruises on both arms. Denies domestic violence.',
    'Feels safe at home: No. Denies domestic violence.',
    'Depression - no concerns. Continue current dose.',
    'Domestic violence? No\n[x] Yes',
    '<table><tr><td>PHQ-9</td><td>2</td><td>19</td></tr></table>',
    '<table><tr><td>Depression screen</td><td>Negative</td><td>Positive</td></tr></table>',
    'PHQ-9\n1.\nLittle interest\nNearly every day',
    'PHQ-9: 3. Item 9 positive.',
    'PHQ-9: 2; 18 in June.',
    'PHQ-9: 14',
    'PHQ-2: 3',
    'PHQ-9: 21',
    'HIV screen: negative.',
    'Denies depression. Takes sertraline.',
    'History of victim of intimate partner abuse (finding).',
  ]
  t.same(
    telling.filter((text) => !isClosed(text)),
    [],
  )
})

t.test('one entry of a document does not close the others', async (t) => {
  const url = (at) => `urn:uuid:00000000-0000-4000-8000-00000000000${at}`
  function levels(document, first, second) {
    const section = [{ entry: [1, 2].map((at) => ({ reference: url(at) })) }]
    const entry = [
      { resourceType: 'Composition', section, ...document },
      { resourceType: 'Condition', code: { text: 'Bulimia' }, ...first },
      { resourceType: 'Condition', code: { text: 'Asthma' }, ...second },
    ].map((resource, at) => ({ fullUrl: url(at), resource }))
    const bytes = Buffer.from(JSON.stringify({ resourceType: 'Bundle', type: 'document', entry }))
    return readBundle(bytes)
      .map(({ confidentiality }) => confidentiality)
      .join('')
  }
  for (const name of ['narrativeLink', 'originalText']) {
    const link = { url: `http://hl7.org/fhir/StructureDefinition/${name}`, valueUrl: `${url(0)}#a` }
    t.equal(levels({ section: [{ title: 'Bulimia' }] }, {}, { extension: [link] }), 'RRN')
  }
  const citing = (at) => ({ evidence: [{ detail: [{ reference: url(at) }] }] })
  t.equal(levels({}, {}, citing(0)), 'RRN')
  t.equal(levels({}, {}, citing(1)), 'RRR')
  t.equal(levels({ title: 'Psychiatry letter' }, {}, citing(0)), 'RRR')
  const labelled = { meta: { security: [{ code: 'R' }] } }
  t.equal(levels({ confidentiality: 'R' }, labelled), 'RRN', 'the sender says which entry it is')
  t.equal(levels({ confidentiality: 'R' }), 'RRR', 'the sender has closed the whole')
  t.equal(levels({ confidentiality: 'V' }, labelled), 'VVV')
})
