/** The labeller on single resources. The inputs are made up, and the expected results are model-labelled. */
import * as fc from 'fast-check'
import t from 'tap'
import { createLabeller } from '../../interop/labels/labeller.ts'
import {
  CONFIDENTIALITY_LEVELS,
  compareConfidentiality,
  joinVerdicts,
  REASONS_MAX,
} from '../../interop/labels/verdict.ts'
import { labeller, rows, summary, worded } from './label-summaries.ts'

const note = (content, contentType = 'text/plain') => ({
  content: [{ attachment: { contentType, data: Buffer.from(content).toString('base64') } }],
})

t.test('a drug test closes under its local name, and the medicine stays open', async (t) => {
  const level = (row, type = 'Observation') => {
    const [text, valueString] = row.split('=')
    return createLabeller().judge(type, { code: { text }, valueString }).confidentiality
  }
  for (const row of ['Ur Barb Scrn', 'OXYCODONE_UR', 'U PCP', 'Tox Panel', 'Fentanyl=Not detected'])
    t.equal(level(row), 'V', row)
  for (const row of [
    'Fentanyl rate=25',
    'Amphotericin, serum',
    'Morphine IgE=Negative',
    'PCP name',
  ])
    t.equal(level(row), 'N', row)
  t.equal(level('Fentanyl 50 mcg/mL', 'Medication'), 'N')
  t.equal(worded('Sedated with fentanyl. Urine output is good.'), 'N')
})

t.test("a drug's name counts also where it is given as an identifier", async (t) => {
  const level = (system, value) =>
    createLabeller().judge('Medication', { identifier: [{ system, value }] }).confidentiality
  t.same([level('urn:drugs:medication-name', 'AZT'), level('urn:drugs:batch', 'AZT')], ['V', 'N'])
  t.equal(level('urn:drugs:batch', 'Paroxetine'), 'R', 'a whole word counts in any identifier')
})

t.test('words close at word boundaries, and harmless phrases do not', async (t) => {
  const table = `
    HIV1 RNA detected => V hiv
    ＨＩＶ => V hiv
    Started on PrEP => V hiv
    BIKTARVY once daily => V hiv
    Poor hearing. AIDS since 2004 => V hiv
    hearing aids fitted; known aids => V hiv
    Dx B20 or O98.711 => V hiv
    Dépression sévère => R mental-health
    schizo\u00adphrenia => R mental-health
    ST depression in V5, and low mood => R mental-health
    alcohol abuse => V substance-use
    history of sexual abuse => V violence
    HPV 16 detected => R sti
    BRCA1 carrier => R genetics
    G2P1, 31 weeks pregnant => R reproductive-health
    Wears HEARING AIDS => N
    1 mm ST-segment depression => N
    bowel prep, skin Prep, BOWEL PREP => N
    shivering; archive; grapes; therapist; still; Std dose => N
    Seen by Dr Gene Huntington, Down Street => N
    non-alcoholic fatty liver; alcohol swab => N
    lithium heparin tube => N
    HPV vaccine given; hepatitis B booster => N
    SARS-CoV-2 N gene [Presence] => N
    nirmatrelvir 150 MG / ritonavir 100 MG => N`
  for (const [text, expected] of rows(table)) t.equal(worded(text), expected, text)
})

t.test('words count wherever a resource has prose', async (t) => {
  const places = [
    { valueString: 'syphilis' },
    { note: [{ text: 'syphilis' }] },
    { reasonReference: [{ display: 'syphilis' }] },
    { item: [{ item: [{ answer: [{ valueCoding: { display: 'syphilis' } }] }] }] },
    { _status: { extension: [{ url: 'x', valueMarkdown: '**syphilis**' }] } },
    { contained: [{ resourceType: 'Condition', code: { text: 'syphilis' } }] },
    ...[
      'sy<b>phil</b>is',
      '<b>Dx</b>syphilis',
      '&#115;yph&#x69;lis',
      'sy&shy;ph&iacute;lis',
      '<img alt="syphilis"/>',
    ].map((div) => ({ text: { div: `<div>${div}</div>` } })),
  ]
  for (const resource of places)
    t.equal(summary('Observation', resource), 'R sti', JSON.stringify(resource))
  t.equal(
    summary('Encounter', { serviceProvider: { display: 'Methadone clinic' } }),
    'V substance-use',
  )
  const clinic = { type: 'Location', display: 'Methadone clinic' }
  const doctor = { reference: 'Practitioner/1', display: 'Dr Aids' }
  t.equal(summary('Appointment', { participant: [{ actor: clinic }] }), 'V substance-use')
  t.equal(summary('Appointment', { participant: [{ actor: doctor }] }), 'N')
  t.equal(summary('Communication', { sender: { display: clinic.display } }), 'V substance-use')
  t.equal(summary('Communication', { sender: doctor }), 'N')
  for (const [isSensitive, ...displays] of [
    [true, 'Methadone clinic', 'Dr Lee, HIV clinic', 'Dr Lee HIV clinic', 'Ida Lee (methadone)'],
    [true, 'HIV nurse', 'Lee, Ida - HIV', 'Clínica de VIH', 'Psychiatry, Dr Lee'],
    [false, 'Ida Aids', 'Aids, Ida', 'Lee, Sida', 'Dr Aids, Heart clinic', 'Heart clinic, Dr Aids'],
  ])
    for (const display of displays) {
      const actor = { type: 'Practitioner', display }
      t.equal(summary('Appointment', { participant: [{ actor }] }) !== 'N', isSensitive, display)
      t.equal(summary('Communication', { sender: actor }) !== 'N', isSensitive, display)
    }
  t.equal(
    summary('DocumentReference', {
      category: [{ coding: [{ system: 'https://h.example/c', code: 'behavioral-health' }] }],
    }),
    'R mental-health',
  )
})

t.test('names, addresses, directories and vaccinations stay open', async (t) => {
  const person = {
    name: [{ family: 'Aids', given: ['Mania'] }],
    address: [{ line: ['3 Rape Lane'] }],
    photo: [{ contentType: 'image/png', data: 'AAAA' }],
    text: { div: '<div>Mania <b>AIDS</b>, 3 Rape Lane</div>' },
  }
  t.equal(summary('Patient', person), 'N')
  t.equal(
    summary('Patient', { ...person, text: { div: '<div>Mania Aids, HIV positive</div>' } }),
    'V hiv',
  )
  for (const system of ['urn:oid:2.16.840.1.113883.6.238', undefined])
    t.equal(
      summary('Patient', { extension: [{ valueCoding: { system, code: '2106-3' } }] }),
      'N',
      'a race code',
    )
  t.equal(summary('Practitioner', person), 'U')
  t.equal(summary('Organization', { name: 'HIV and Mental Health Centre' }), 'U')
  t.equal(summary('Organization', { meta: { security: [{ code: 'R' }] } }), 'R')
  t.equal(
    summary('Observation', {
      id: 'hiv',
      subject: { display: 'Mania Aids' },
      performer: [{ display: 'Dr Panic' }],
    }),
    'N',
  )
  t.equal(
    summary('Observation', { valueSampledData: { origin: { value: 0 }, data: '1 2 E' } }),
    'N',
  )
  t.equal(
    summary('Immunization', {
      vaccineCode: { text: 'HPV9' },
      protocolApplied: [{ targetDisease: [{ text: 'HPV infection' }] }],
    }),
    'N',
  )
  t.equal(
    summary('Immunization', { vaccineCode: { text: 'Hep B' }, reasonCode: [{ text: 'HIV' }] }),
    'V hiv',
  )
})

t.test('text attachments are decoded', async (t) => {
  const utf16 = (text) => Buffer.from(text, 'utf16le')
  const forms = (word) => [
    note(`Has ${word}.`),
    note(utf16(`\ufeffHas ${word}.`)),
    note(utf16(`Has ${word}.`).swap16(), ''),
    note(utf16(`Has ${word}.`), 'text/plain; charset=utf-8'),
    note(Buffer.from(`Café, ${word}`, 'latin1')),
    note(`<table><tr><td>Has</td><td>${word}</td></tr></table>`, 'text/html'),
    note(
      `{\\rtf1\\ansi Has\\par ${word[0]}{\\b \\'${word.charCodeAt(1).toString(16)}}${word.slice(2)}\\par}`,
      'application/rtf',
    ),
    note(JSON.stringify({ a: `Has\n${word}` }), 'application/json'),
    note(`<value displayName="${word}"/>`, 'application/xml'),
    note(`<text representation="B64">${btoa(`Has ${word}`)}</text>`, 'text/xml'),
    { presentedForm: [{ url: `data:text/plain;base64,${btoa(`Has ${word}`)}` }] },
    { valueAttachment: { url: `data:,Has%20${word}` } },
    { contained: [{ resourceType: 'Binary', data: btoa(`Has ${word}`) }] },
  ]
  forms('HIV').forEach((resource, index) =>
    t.equal(summary('DocumentReference', resource), 'V hiv', `form ${index}`),
  )
  forms('flu').forEach((resource, index) =>
    t.equal(summary('DocumentReference', resource), 'N', `harmless form ${index}`),
  )
  t.equal(summary('Binary', { contentType: 'text/plain', data: 'Has HIV, not encoded' }), 'V hiv')
  t.equal(
    summary(
      'DocumentReference',
      note('<value code="62479008" codeSystem="2.16.840.1.113883.6.96"/>'),
    ),
    'V hiv',
    'a code in CDA',
  )
  t.equal(
    summary(
      'DocumentReference',
      note('{"coding":[{"system":"http://loinc.org","code":"7917-8"}]}'),
    ),
    'V hiv',
    'a code in JSON',
  )
})

t.test('an attachment that cannot be read gets the configured level and is reported', async (t) => {
  const unreadable = [
    note('%PDF-1.7 x', 'application/pdf'),
    note('%PDF-1.7 x'),
    note(Buffer.from([0x1f, 0x8b, 8, 0]), ''),
    note('x', 'image/png'),
    note('abc', 'text/plain; charset=ebcdic'),
    note('<img src="data:image/png;base64,iVBORw0KGgoAAAANSUhEUg==">', 'text/html'),
    { content: [{ attachment: { data: 7 } }] },
  ]
  for (const resource of unreadable) {
    t.match(labeller.judge('DocumentReference', resource), {
      confidentiality: 'R',
      reasons: [{ source: 'attachment' }],
      unjudged: [{ kind: 'unreadable-attachment', path: 'content.attachment' }],
    })
    for (const level of ['N', 'V'])
      t.match(createLabeller({ unreadable: level }).judge('DocumentReference', resource), {
        confidentiality: level,
        unjudged: { length: 1 },
      })
  }
  const linked = { content: [{ attachment: { url: 'Binary/7' } }] }
  t.match(labeller.judge('DocumentReference', linked), {
    confidentiality: 'R',
    unjudged: [{ kind: 'external-attachment' }],
  })
  const asked = []
  t.match(
    labeller.judge('DocumentReference', linked, (...call) => asked.push(call) > 0),
    { confidentiality: 'N', unjudged: { length: 0 } },
  )
  t.strictSame(asked, [['Binary/7', 'content.attachment']])
  t.equal(labeller.judgeMissingAttachment('content.attachment').confidentiality, 'R')
})

t.test("the sender's labels close, and an unknown one is reported", async (t) => {
  const system = 'https://h.example/security'
  const labelled = (code) => ({ meta: { security: [{ system, code }] } })
  for (const [code, expected] of [
    ['Restricted', 'R'],
    ['very-restricted', 'V'],
    ['v', 'V'],
    ['normal', 'N'],
    ['hiv-programme', 'V hiv'],
  ])
    t.equal(summary('Basic', labelled(code)), expected, code)
  t.match(labeller.judge('Basic', labelled('blue\u001b')), {
    confidentiality: 'R',
    unjudged: [{ kind: 'unknown-label', path: 'meta.security', value: `${system}|blue?` }],
  })
  const url =
    'http://hl7.org/fhir/uv/security-label-ds4p/StructureDefinition/extension-inline-sec-label'
  t.equal(
    summary('Patient', { identifier: [{ extension: [{ url, valueCoding: { code: 'R' } }] }] }),
    'R',
    'inline, in an element that is otherwise skipped',
  )
  t.equal(summary('DocumentReference', { securityLabel: [{ text: 'confidential' }] }), 'R')
  t.equal(summary('Basic', { meta: { tag: [{ system, code: 'restricted' }] } }), 'R')
  t.equal(
    summary('Basic', {
      meta: {
        tag: [{ system, code: 'batch-7' }],
        security: [
          {
            system: 'http://terminology.hl7.org/CodeSystem/v3-ObservationValue',
            code: 'SUBSETTED',
          },
        ],
      },
    }),
    'N',
  )
  t.equal(
    labeller.judgeLabels({ ...labelled('restricted'), entry: [{ resource: labelled('V') }] })
      .confidentiality,
    'R',
    "a bundle's own labels only",
  )
  t.equal(labeller.judgeLabels({}).confidentiality, 'U')
})

t.test('reasons name the cause, highest level first and bounded in number', async (t) => {
  const verdict = createLabeller({ minimum: 'R' }).judge('Condition', {
    note: [{ text: 'Takes Truvada' }],
    code: { coding: [{ system: 'ICD10', code: 'F32' }] },
  })
  t.strictSame(verdict.reasons, [
    { source: 'word', path: 'note.text', value: 'truvada', level: 'V', topic: 'hiv' },
    { source: 'minimum', path: '', value: 'R', level: 'R' },
    { source: 'code', path: 'code.coding', value: 'ICD10|F32', level: 'R', topic: 'mental-health' },
  ])
  const many = labeller.judge('Condition', {
    code: { coding: Array.from({ length: 99 }, (_, n) => ({ system: 'ICD10', code: `F32.${n}` })) },
  })
  t.equal(many.reasons.length, REASONS_MAX)
  t.match(joinVerdicts(many, verdict), {
    confidentiality: 'V',
    topics: ['hiv', 'mental-health'],
    reasons: { length: REASONS_MAX, 0: { value: 'truvada' } },
  })
})

t.test(
  'any JSON is judged, never below the minimum, and more content never opens it',
  async (t) => {
    const keys = fc.constantFrom(
      'code',
      'system',
      'data',
      'url',
      'content',
      'security',
      'coding',
      'name',
      'extension',
      'resourceType',
      'text',
      'contentType',
    )
    const { value } = fc.letrec((tie) => ({
      value: fc.oneof(
        { maxDepth: 4 },
        fc.jsonValue({ maxDepth: 1 }),
        fc.base64String(),
        fc.array(tie('value'), { maxLength: 3 }),
        fc.dictionary(keys, tie('value'), { maxKeys: 4 }),
      ),
    }))
    const property = fc.property(
      fc.dictionary(keys, value),
      fc.constantFrom(...CONFIDENTIALITY_LEVELS),
      (resource, minimum) =>
        compareConfidentiality(
          createLabeller({ minimum }).judge('Patient', resource).confidentiality,
          minimum,
        ) >= 0 && labeller.judge('Basic', { ...resource, comment: 'HIV' }).confidentiality === 'V',
    )
    await t.resolves(fc.assert(property, { seed: 1, numRuns: 300 }))
  },
)

t.test('long and repetitive text is read to its end', async (t) => {
  for (const unit of [
    '<a',
    '&#',
    'hearing ',
    'a',
    '{"a":',
    '\\',
    ' ',
    '= ',
    'a'.repeat(71) + ' ',
  ]) {
    const text = `${unit.repeat(400_000 / unit.length)} . HIV`
    t.equal(summary('DocumentReference', note(text)), 'V hiv', unit)
    t.equal(summary('Binary', { data: text }), 'V hiv', unit)
  }
  t.equal(
    summary(
      'DocumentReference',
      note(`${'{"a":'.repeat(20_000)}{"system":"LN","code":"7917-8"}${'}'.repeat(20_000)}`),
    ),
    'V hiv',
  )
})

t.test('wording from problem lists and histories closes, and its look-alikes do not', async (t) => {
  const table = `
    antiHIV reactive => V hiv
    Unable to control drinking => V substance-use
    Shares drug injecting equipment => V substance-use
    Victim of sexual harassment => V violence
    Cut her wrists last night => R mental-health
    34 y, G3P2002 => R reproductive-health
    Prolonged second stage of labour => R reproductive-health
    Rotavirus G1P[8] and G2P[4], G6PD normal => N
    Right hypochondrial pain => N`
  for (const [text, expected] of rows(table)) t.equal(worded(text), expected, text)
})

t.test(
  "a pharmacy's warning or a GUID closes nothing, but a statement beside it does",
  async (t) => {
    const table = `
    Daily. Avoid alcoholic drinks while on it. => N
    Do not consume alcoholic beverages => N
    Do not use if you are pregnant or plan to become pregnant. => N
    Order 1A22EDD3-0000-4000-8000-0000000CD4AA => N
    Avoid alcoholic drinks. He is an alcoholic. => V
    Avoid alcoholic drinks with disulfiram => V
    Do not take, because you are pregnant. => R
    Stop if pregnant again. => R
    Do not use if pregnant. EDD 3 May => R`
    for (const [text, level] of rows(table))
      t.equal(summary('MedicationRequest', { dosageInstruction: [{ text }] })[0], level, text)
  },
)
