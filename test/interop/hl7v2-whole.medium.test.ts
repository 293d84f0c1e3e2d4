// Goal: a text or a file is one however it is split, and no clinical value is cut without a warning.
import { deepEqual } from 'node:assert/strict'
import * as fc from 'fast-check'
import t from 'tap'
import { convert, EDGE_CASES, message, obr, obx, segment } from '../helpers/inputs/hl7v2.ts'
import { planOf } from '../helpers/inputs/fhir-files.ts'

const check = (t, property, numRuns = 200) => t.resolves(fc.assert(property, { seed: 1, numRuns }))
const results = (...segments) => convert(message('ORU^R01', obr(), ...segments))
const texts = (...segments) =>
  results(...segments)
    .all('Observation')
    .map((each) => each.valueString)
/** Cuts a list or a text at these places. */
const cut = (whole, places) =>
  [...new Set([0, ...places.map((at) => at % whole.length)])]
    .sort((a, b) => a - b)
    .map((from, at, all) => whole.slice(from, all[at + 1]))

t.test('a report is one text, however its lines are split', async (t) => {
  const lines = ['CT HEAD & NECK', '', 'FINDINGS: There is a', '6 mm^2 lesion.', '', 'Follow up']
  const style = fc.record({
    places: fc.array(fc.nat()),
    type: fc.constantFrom('TX', 'FT', 'ST', ''),
    code: fc.constantFrom('X1^Head^L', 'X1&GDT^Head^L', '&IMP', ''),
    lineBreak: fc.constantFrom('~', '\\.br\\'),
    counts: fc.boolean(),
    between: fc.constantFrom('', 'ZDS|1', 'XYZ|a'),
  })
  await check(
    t,
    fc.property(style, ({ places, type, code, lineBreak, counts, between }) => {
      const segments = cut(lines, places).flatMap((part, at) => [
        obx(type, part.join(part.at(-1) ? lineBreak : '~'), {
          3: code,
          4: counts ? `${at + 1}` : '',
          11: at === 1 ? 'C' : 'F',
        }),
        between,
      ])
      return (
        texts(...segments).join('|') === lines.join('\n') &&
        results(...segments).uncharted.length === 0
      )
    }),
  )
})

t.test('separate results of one code stay separate', async (t) => {
  for (const [type, code, ...values] of [
    ['ST', 'ORG^Organism', 'Escherichia coli', 'Mixed skin flora.'],
    ['TX', '630-4^Bacteria identified^LN', 'E. coli', 'Serratia marcescens'],
    ['TX', 'R1^Result', 'Escherichia coli', 'Enterococcus faecalis'],
    ['TX', 'AB^Antibody', 'Anti-K', 'Anti-D'],
    ['ST', 'CAST^Casts', 'Hyaline', 'Granular'],
    ['TX', 'P^Score', '3', '4'],
  ])
    t.same(
      texts(...values.map((value, at) => obx(type, value, { 3: code, 4: `${at + 1}` }))),
      values,
    )
})

t.test('an addendum is told from a correction', async (t) => {
  const kinds = (...segments) =>
    [...results(...segments).hints.values()].flatMap(({ text }) => text ?? [])
  for (const text of ['ADDENDUM: none', 'CT HEAD~~*** Addendum 2 ***~None.', 'Supplemental report'])
    t.same(kinds(obx('ST', text, { 11: 'C' })), ['addendum'], text)
  for (const text of [
    'A cyst.~ADDENDUM: phoned',
    'Carcinoma, see addendum',
    'An addendum will follow.',
  ])
    t.same(kinds(obx('TX', text, { 11: 'C' })), ['whole'], text)
  t.same(kinds(obx('TX', 'A cyst'), obx('TX', 'Phoned', { 11: 'B' })), ['whole', 'addendum'])
  t.same(kinds(obx('TX', 'Left', { 4: '3', 11: 'C' })), ['excerpt'])
  t.same(texts(obx('TX', 'A cyst', { 11: 'C' }), obx('TX', 'Normal', { 11: 'D' })), ['A cyst'])
})

t.test('files come out whole, however they are cut, and their report cites them', async (t) => {
  const file = fc.record({ body: fc.uint8Array({ maxLength: 90 }), places: fc.array(fc.nat()) })
  const way = fc.constantFrom('cut text', 'cut bytes', 'hex', 'no later header')
  await check(
    t,
    fc.property(fc.array(file, { minLength: 1, maxLength: 3 }), way, (files, how) => {
      const sent = files.map(({ body }) => Buffer.concat([Buffer.from('%PDF-1.4\n'), body]))
      const encoding = how === 'hex' ? 'hex' : 'base64'
      const segments = sent.flatMap((bytes, i) =>
        cut(how === 'cut bytes' ? bytes : bytes.toString(encoding), files[i].places).map(
          (piece, at) => {
            const header = at > 0 && how === 'no later header' ? '^^^^' : `^AP^PDF^${encoding}^`
            return obx('ED', header + piece.toString(encoding))
          },
        ),
      )
      const { all, one, uncharted } = results(...segments)
      const documents = all('DocumentReference').slice(0, -1)
      deepEqual(
        documents.map(({ content }) => Buffer.from(content[0].attachment.data, 'base64')),
        sent,
      )
      deepEqual(
        one('DiagnosticReport').presentedForm.map(({ url }) => url),
        documents.map(({ id }) => `urn:uuid:${id}`),
      )
      deepEqual(uncharted, [])
    }),
  )
  const note = (text) => obx('ED', `^TEXT^PLAIN^Base64^${btoa(text)}`)
  t.equal(results(note('One'), note('Two')).one('DiagnosticReport').presentedForm.length, 2)
  for (const [text, level] of [
    ['Sinus rhythm', 'N'],
    ['HIV positive', 'V'],
  ]) {
    const plan = await planOf(message('ORU^R01', obr(), note(text)))
    const report = [...plan.summaries()].find(
      ({ resourceType }) => resourceType === 'DiagnosticReport',
    )
    t.equal(report.confidentiality, level, 'a report is as closed as its file')
  }
})

t.test('an unescaped delimiter cuts no name and no unit', async (t) => {
  for (const words of ['Head & neck', 'D&C', 'Area in m^2', 'Codeine^penicillin']) {
    const { one, uncharted } = convert(
      message('ADT^A08', `AL1|1||^${words}||${words}`, `DG1|1||C76.0^${words}^I10`),
    )
    const { code, reaction } = one('AllergyIntolerance')
    t.same([code.text, reaction[0].manifestation[0].text, uncharted], [words, words, []])
    t.match(one('Condition').code, { text: words, coding: [{ system: /icd-10$/ }] })
  }
  for (const [sent, unit, code] of [
    ['10^9/L', '10^9/L', '10*9/L'],
    ['x10^12/L^^L', 'x10^12/L', '10*12/L'],
    ['10^3/uL^10^3/uL^UCUM', '10^3/uL', '10*3/uL'],
    ['10*3/uL^10*3/uL^UCUM', '10*3/uL', '10*3/uL'],
    ['kg/m^2', 'kg/m^2', 'kg/m2'],
    ['10^mg', 'mg', 'mg'],
    ['beats/min^^UCUM', 'beats/min', '/min'],
  ]) {
    const { valueQuantity } = results(obx('NM', '1', { 6: sent })).one('Observation')
    t.same([valueQuantity.unit, valueQuantity.code], [unit, code])
  }
  t.same(texts(obx('SN', '>^10^5')), ['>10^5'])
  t.same(results(obx('NM', '7'), 'ZPS|1', 'NTE|1||Clotted').one('Observation').note, [
    { text: 'Clotted' },
  ])
})

/** An ordinary message of each type, with the clinical fields of each segment. */
const ORDINARY = {
  'ADT^A01': {
    'PV1|1|I': [],
    'PV2|||R07.4^Chest pain^I10': [3],
    'AL1|1|DA|^Penicillin|SV|Rash': [3, 5],
    'DG1|1||I21^Infarction^I10|Heart attack': [3, 4],
    'PR1|1||1^Stent^L': [3, 4, 15],
  },
  'ORU^R01': {
    'OBR|1||F1|P^Panel^L': [4, 13, 15, 31],
    'OBX|1|NM|K^Potassium^L||4.1|mmol/L|3.5-5.1|N|||F': [3, 5, 7, 8, 17, 20],
    'NTE|1||Fasting': [3],
    'OBX|2|CWE|ORG^Organism^L||1^Yeast^L': [3, 5],
    'OBX|3|SN|T^Titre^L||^1^:^8': [5],
    'OBX|4|TX|R^Report^L||One': [3, 5, 8],
    'OBX|5|TX|R^Report^L||Two': [3, 5, 7, 8, 17],
    'OBX|6|NM|8480-6^Systolic^LN||120|mmHg': [3, 5, 8, 17, 20],
    'OBX|7|NM|8462-4^Diastolic^LN||80|mmHg': [3, 5, 8, 17, 20],
    'SPM|1|||SER^Serum^L': [4, 8, 9, 14, 24],
  },
  'RDE^O11': {
    'ORC|NW|P1': [],
    'RXE||1^Warfarin 5 mg tablet^L|5||mg|TAB^Tablet|With food': [2, 3, 4, 6, 7, 21, 23, 25, 27],
    'TQ1|1||QD': [2, 10, 11],
    'RXR|PO^Oral^L': [1, 2, 4],
    'RXC|A|2^Saline^L|1|mL': [2, 3],
  },
  'VXU^V04': { 'RXA|0|1|20240201||03^MMR^CVX|0.5|mL': [5, 6, 18, 19] },
  'MDM^T02': { 'TXA|1|DS': [], 'OBX|1|TX|N^Note||Well': [5, 8], 'NTE|1': [3] },
  'PPR^PC1': { 'PRB|AD|2024|1^Gout^L|P1': [3, 17, 22, 26], 'NTE|1||Left toe': [3] },
  'SIU^S12': { 'SCH|1||||||^Review||||^^30^202403200900': [7, 8], 'AIS|1||C^Cardiology': [3] },
}

t.test('a marker in any clinical component is charted, or its field is named', async (t) => {
  const MARKER = 'Zq marker'
  const places = Object.entries(ORDINARY).flatMap(([type, segments]) => {
    t.same(convert(message(type, ...Object.keys(segments))).uncharted, [], `no noise in ${type}`)
    return Object.entries(segments).flatMap(([line, fields]) =>
      fields.map((field) => ({ type, line, field })),
    )
  })
  // Components 3 and 6 to 8 of a coded value name its code system.
  const component = fc.constantFrom(1, 2, 4, 5, 9, 11)
  const joint = fc.constantFrom('', '&', ' & ', '~', '^')
  const cases = await fc.sample(fc.tuple(fc.constantFrom(...places), component, joint), {
    seed: 1,
    numRuns: 1500,
  })
  const silent = cases.flatMap(([{ type, line, field }, at, glue]) => {
    if (glue === '^' && at !== 1) return []
    const [name, ...fields] = line.split('|')
    const parts = (fields[field - 1] ?? '').split('^')
    parts[at - 1] = (glue && (parts[at - 1] ?? '') + glue) + MARKER
    const marked = segment(name, { ...['', ...fields], 0: name, [field]: parts.join('^') })
    const lines = Object.keys(ORDINARY[type]).map((each) => (each === line ? marked : each))
    const { resources, uncharted, warnings } = convert(message(type, ...lines))
    const isCharted = JSON.stringify(resources.slice(0, -1), (key, value) =>
      key === 'data' ? atob(value) : value,
    ).includes(MARKER)
    const isNamed = uncharted.some((each) => each.split('.')[0] === `${name}-${field}`)
    return (isCharted || isNamed) && !warnings.join().includes(MARKER) ? [] : marked
  })
  t.same([...new Set(silent)].sort(), [])
})

t.test(
  'a status or a time that is not understood is named, and so is a stray segment',
  async (t) => {
    const { uncharted, warnings } = results(
      obx('NM', '1', { 11: 'Q', 14: 'noon' }),
      'AL1|1||^Latex',
    )
    t.same(uncharted, ['OBX-11', 'OBX-14', 'AL1-3'])
    t.match(warnings.at(-1), 'only the original has OBX-11, OBX-14, AL1-3')
    for (const name of ['vaccines', 'prescriptions', 'visit'])
      t.same(convert(EDGE_CASES[name]).uncharted, [], name)
  },
)
