// FHIR files become one table: joined across files, current data only, within a ceiling.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import t, { type Test } from 'tap'
import { formatDeidentifyReport } from '../../../cli/commands/deidentify/deidentify-text.ts'
import { readMappingFile } from '../../../datasets/anonymize/definition-file.ts'
import { deidentifyFiles } from '../../../datasets/anonymize/deidentify-files.ts'
import { createDeidentifier } from '../../../interop/deidentify/deidentifier.ts'
import { readMapping } from '../../../interop/deidentify/mapping.ts'
import { readRecords } from '../../../interop/table/records.ts'

const asOf = { year: 2026, month: 6, day: 1 }
const patient = (id: string, more = {}) => ({
  resourceType: 'Patient',
  id,
  gender: 'female',
  birthDate: '1961-05-06',
  name: [{ family: `Quist${id}`, given: ['Ida'] }],
  identifier: [{ system: 'https://ward.example/mrn', value: `M-${id}` }],
  ...more,
})
const about = (id: string) => ({ subject: { reference: `Patient/${id}` } })
const glucose = (id: string, who: string, value: number, more = {}) => ({
  resourceType: 'Observation',
  id,
  ...about(who),
  status: 'final',
  code: { coding: [{ system: 'http://loinc.org', code: '2345-7' }] },
  effectiveDateTime: '2024-01-10',
  valueQuantity: { value, unit: 'mg/dL' },
  ...more,
})
const condition = (id: string, who: string, code = '195967001', more = {}) => ({
  resourceType: 'Condition',
  id,
  ...about(who),
  code: { coding: [{ system: 'http://snomed.info/sct', code }] },
  ...more,
})
const bundle = (type: string, ...items: object[]) =>
  JSON.stringify({
    resourceType: 'Bundle',
    type,
    entry: items.map((item) => ('resourceType' in item ? { resource: item } : item)),
  })
const lines = (...resources: object[]) =>
  resources.map((resource) => JSON.stringify(resource)).join('\n')
const LATER = { effectiveDateTime: '2025-02-02' }
const HIV = '86406008'

const GENDER = { name: 'gender', path: 'gender' }
const GLUCOSE = {
  name: 'glucose',
  from: 'Observation',
  where: { path: 'code.coding.code', is: '2345-7' },
  path: 'valueQuantity.value',
  take: 'number',
  pick: 'last',
}
const ASTHMA = {
  name: 'asthma',
  from: 'Condition',
  where: { path: 'code.coding.code', is: '195967001' },
  take: 'present',
}
const CODES = { name: 'codes', from: 'Condition', path: 'code.coding.code', pick: 'all' }
const mappingOf = (columns: object[], rows = 'Patient') =>
  readMapping({
    version: 1,
    rows,
    columns: columns.map((column) => ({ role: 'sensitive', ...column })),
  })

async function run(
  t: Test,
  files: Record<string, string | Buffer>,
  { columns = [GENDER, GLUCOSE, ASTHMA] as object[], rows = 'Patient', ...options } = {} as
    | Record<string, never>
    | { columns?: object[]; rows?: string; ceiling?: 'N' | 'R'; duplicates?: 'first' },
) {
  const mapping = mappingOf(columns, rows)
  let csv = ''
  const warnings: string[] = []
  const out = {
    write: async (text: string | Uint8Array) => void (csv += String(text)),
    finish: async () => {},
    discard: async () => {},
  }
  const report = await deidentifyFiles(
    {
      sources: [t.testdir(files)],
      mapping,
      asOf,
      onWarning: (text) => warnings.push(text),
      ...options,
    },
    out,
  )
  return {
    rows: csv.split('\r\n').slice(1, -1),
    report,
    warnings,
    text: formatDeidentifyReport(report, mapping),
  }
}

t.test('resources join their patient across bundles, NDJSON and gzip, in any order', async (t) => {
  const byIdentifier = {
    subject: { identifier: { system: 'https://ward.example/mrn', value: 'M-b' } },
  }
  const { rows, report, text, warnings } = await run(t, {
    '1.ndjson.gz': gzipSync(
      lines(
        glucose('o1', 'a', 91),
        glucose('o2', 'b', 140, byIdentifier),
        glucose('o3', 'absent', 70),
      ),
    ),
    '2.json': bundle('searchset', patient('a'), patient('b', { gender: 'male' })),
    '3.json': bundle('searchset', condition('c1', 'a'), patient('a')),
    'notes.txt': 'exported on Monday',
  })
  t.strictSame(rows, ['female,91,yes', 'male,140,no'])
  t.match(report, { sources: 3, persons: 2, withoutPatient: 1 })
  t.match(text, /1 resources are in no row/)
  t.match(warnings, [/notes\.txt: skipped/])
})

t.test('a resource that names nobody goes to no patient of a mixed bundle', async (t) => {
  const { rows, report } = await run(t, {
    'a.json': bundle(
      'collection',
      patient('a'),
      patient('b'),
      glucose('o1', '', 91, { subject: undefined }),
      glucose('o2', 'b', 77, { focus: [{ reference: 'Patient/a' }] }),
    ),
  })
  t.strictSame(rows, ['female,,no', 'female,77,no'])
  t.equal(report.withoutPatient, 1)
})

t.test('rows of another type get their patient from another file', async (t) => {
  const { rows, report } = await run(
    t,
    {
      'c.ndjson': lines(condition('c1', 'a'), condition('c2', 'gone')),
      'p.ndjson': lines(patient('a')),
    },
    { rows: 'Condition', columns: [{ ...GENDER, from: 'Patient' }, CODES] },
  )
  t.match(rows, [/^female,195967001,[0-9a-f]{16}$/, /^,195967001,$/])
  t.equal(report.orphans, 1)
})

t.test('errors, refuted diagnoses and what was not done are skipped and counted', async (t) => {
  const verified = (code: string) => ({ verificationStatus: { coding: [{ code }] } })
  const { rows, report, text } = await run(
    t,
    {
      'a.json': bundle(
        'collection',
        patient('a'),
        glucose('o1', 'a', 98),
        glucose('o2', 'a', 980, { ...LATER, status: 'entered-in-error' }),
        condition('c1', 'a', undefined, verified('refuted')),
        condition('c2', 'a', undefined, verified('entered-in-error')),
        {
          resourceType: 'Immunization',
          id: 'i1',
          patient: { reference: 'Patient/a' },
          status: 'not-done',
        },
      ),
    },
    {
      columns: [
        GLUCOSE,
        ASTHMA,
        { name: 'shots', from: 'Immunization', take: 'count' },
        {
          name: 'ruledOut',
          from: 'Immunization',
          where: { path: 'status', is: 'entered-in-error' },
          take: 'count',
        },
      ],
    },
  )
  t.strictSame(rows, ['98,no,0,0'])
  t.strictSame(report.skipped, {
    enteredInError: 2,
    refuted: 1,
    superseded: 0,
    deleted: 0,
    notDone: 1,
  })
  t.match(text, /2 entered-in-error, 1 refuted/)
})

t.test('only a column that filters on such a status sees those resources', async (t) => {
  const ruledOut = {
    name: 'ruledOut',
    from: 'Condition',
    where: { path: 'verificationStatus.coding.code', is: 'refuted' },
    take: 'count',
  }
  const { rows } = await run(
    t,
    {
      'a.json': bundle(
        'collection',
        patient('a'),
        condition('c1', 'a', undefined, { verificationStatus: { coding: [{ code: 'refuted' }] } }),
      ),
    },
    { columns: [ASTHMA, ruledOut] },
  )
  t.strictSame(rows, ['no,1'])
})

t.test('only the newest version counts', async (t) => {
  const version = (versionId: string) => ({ meta: { versionId } })
  const changed = (day: string) => ({ meta: { lastUpdated: `2025-03-${day}T10:00:00Z` } })
  const one = lines(patient('a'))
  const cases = {
    'a history, newest first': {
      p: one,
      h: bundle('history', glucose('o', 'a', 101), glucose('o', 'a', 1010, LATER)),
    },
    'version numbers': {
      p: one,
      h: bundle(
        'history',
        glucose('o', 'a', 1010, version('9')),
        glucose('o', 'a', 101, version('10')),
      ),
    },
    'an older export that is read later': {
      p: one,
      a: lines(glucose('o', 'a', 101, changed('02'))),
      b: lines(glucose('o', 'a', 1010, changed('01'))),
    },
    'versions of the patient': {
      o: lines(glucose('o', 'a', 101)),
      h: bundle(
        'history',
        patient('a', version('2')),
        patient('a', { gender: 'unknown', ...version('1') }),
      ),
    },
    'a merged patient': {
      o: lines(glucose('o', 'old', 101)),
      p: lines(
        patient('old', {
          gender: 'unknown',
          name: undefined,
          link: [{ type: 'replaced-by', other: { reference: 'Patient/a' } }],
        }),
        patient('a'),
      ),
    },
  }
  for (const [name, files] of Object.entries(cases)) {
    await t.test(name, async (t) =>
      t.match(await run(t, files), {
        rows: { length: 1, 0: /^female,101,no$/ },
        report: { skipped: { superseded: 1 } },
      }),
    )
  }
  await t.test('a withdrawn result does not bring its earlier version back', async (t) => {
    const { rows } = await run(t, {
      p: one,
      h: bundle(
        'history',
        glucose('o', 'a', 101, { status: 'entered-in-error' }),
        glucose('o', 'a', 101),
      ),
    })
    t.strictSame(rows, ['female,,no'])
  })
})

t.test('a deleted resource is skipped unless it was created again', async (t) => {
  const deletion = (url: string) => ({ request: { method: 'DELETE', url } })
  const many = Array.from({ length: 30 }, (_, at) => [
    deletion(`Condition/c${at}/_history/2`),
    condition(`c${at}`, 'a'),
  ]).flat()
  const { rows, report } = await run(t, {
    'h.json': bundle(
      'history',
      patient('a'),
      ...many,
      glucose('o', 'a', 88),
      deletion('Observation/o'),
      glucose('o', 'a', 880),
    ),
  })
  t.strictSame(rows, ['female,88,no'])
  t.match(report.skipped, { deleted: 30, superseded: 1 })
})

t.test('one person under two ids, and two people under one, are duplicates', async (t) => {
  const cases = [
    patient('a', { id: 'z', gender: 'male' }),
    patient('other', { id: 'a', gender: 'male', birthDate: '1990-01-01' }),
  ]
  for (const second of cases) {
    const files = {
      '1.json': bundle('collection', patient('a'), glucose('o1', 'a', 91)),
      '2.json': bundle('collection', second, glucose('o2', second.id, 300, LATER)),
    }
    await t.test('refused', (t) =>
      t.rejects(run(t, files), { code: 'DEIDENTIFY_DUPLICATE', details: { source: 2 } }),
    )
    await t.test('or passed over', async (t) =>
      t.strictSame((await run(t, files, { duplicates: 'first' })).rows, ['female,91,no']),
    )
  }
})

t.test('a bound is counted, and neither its number nor an older result is written', async (t) => {
  const files = {
    'a.json': bundle(
      'collection',
      patient('a'),
      glucose('o1', 'a', 5.5, { valueQuantity: { value: 5.5, unit: 'mmol/L' } }),
      glucose('o2', 'a', 0, {
        ...LATER,
        valueQuantity: { value: 600, comparator: '>', unit: 'mg/dL' },
      }),
    ),
  }
  const { rows, report, text } = await run(t, files, {
    columns: [GLUCOSE, { ...GLUCOSE, name: 'all', take: 'text', pick: 'all' }],
  })
  t.strictSame(rows, [',5.5|>600'])
  t.match(report.columns, [
    { comparators: 1, missing: 1 },
    { comparators: 0, units: 2 },
  ])
  t.match(text, /glucose: 1 values have a comparator[^]*all: its values have 2 different units/)
  await t.test('unless the row exports the comparator too', async (t) => {
    const columns = [
      { name: 'sign', path: 'valueQuantity.comparator' },
      { name: 'value', path: 'valueQuantity.value', take: 'number' },
    ]
    t.match((await run(t, files, { rows: 'Observation', columns })).rows, [/^,5\.5,/, /^>,600,/])
  })
})

t.test(
  'the report gives the highest level exported, and a ceiling keeps the rest out',
  async (t) => {
    const labelled = {
      meta: {
        security: [
          { system: 'http://terminology.hl7.org/CodeSystem/v3-Confidentiality', code: 'R' },
        ],
      },
    }
    const files = {
      'c.ndjson': lines(condition('c1', 'a'), condition('c2', 'a', HIV)),
      'o.ndjson': lines(
        glucose('o1', 'a', 91),
        glucose('o2', 'a', 95, { ...LATER, focus: [{ reference: 'Condition/c2' }] }),
      ),
      'p.ndjson': lines(patient('a'), patient('b', labelled)),
    }
    const columns = [GLUCOSE, CODES]
    const cases = [
      [
        { columns },
        [`95,195967001|${HIV}`, ','],
        { highest: 'V', ceiling: null, withheldPersons: 0, withheldResources: 0 },
      ],
      [
        { columns, ceiling: 'R' },
        ['91,195967001', ','],
        { highest: 'R', ceiling: 'R', withheldPersons: 0, withheldResources: 2 },
      ],
      [
        { columns, ceiling: 'N' },
        ['91,195967001'],
        { highest: 'N', ceiling: 'N', withheldPersons: 1, withheldResources: 2 },
      ],
      [
        { columns: [ASTHMA] },
        ['yes', 'no'],
        { highest: 'R', ceiling: null, withheldPersons: 0, withheldResources: 0 },
      ],
    ] as const
    for (const [options, rows, confidentiality] of cases) {
      await t.test(JSON.stringify(confidentiality), async (t) => {
        const result = await run(t, files, { ...options, columns: [...options.columns] })
        t.strictSame([result.rows, result.report.confidentiality], [rows, confidentiality])
        t.match(result.text, `level exported: ${confidentiality.highest}`)
      })
    }
  },
)

t.test('a column that asks for restricted data has that level even where it says no', async (t) => {
  const mapping = mappingOf([
    { ...ASTHMA, name: 'flag', where: { path: 'code.coding.code', is: HIV } },
  ])
  t.equal(createDeidentifier(mapping, { asOf }).report().confidentiality.highest, 'V')
  t.throws(() => createDeidentifier(mapping, { asOf, ceiling: 'R' }), {
    code: 'DEIDENTIFY_ABOVE_CEILING',
    details: { column: /^flag$/, level: 'V' },
  })
})

t.test('a flat table has a level, a ceiling and bounds too', async (t) => {
  const options = {
    rows: 'Row',
    columns: [
      { name: 'dx', path: 'dx', system: 'icd-10' },
      { name: 'crp', path: 'crp', take: 'number' },
    ],
  }
  const files = { 'a.csv': 'dx,crp\nI10,<0.5\nF32.9,7\nJ45,12\n' }
  t.match(await run(t, files, options), {
    rows: [/^I10,$/, 'F32.9,7', 'J45,12'],
    report: { confidentiality: { highest: 'R' }, columns: [{ name: 'dx' }, { comparators: 1 }] },
  })
  await t.test('with a ceiling', async (t) =>
    t.strictSame((await run(t, files, { ...options, ceiling: 'N' })).rows, ['I10,', 'J45,12']),
  )
})

t.test('a mapping file is validated strictly, and errors name its line', async (t) => {
  const file = join(t.testdir(), 'mapping.yaml')
  const read = (column: string) => {
    writeFileSync(
      file,
      `version: 1\ncolumns:\n  - { name: sex, path: gender, role: sensitive }\n  - { name: c, role: sensitive, ${column} }\n`,
    )
    return readMappingFile(file)
  }
  const faults = {
    'from: Observations, take: count': { didYouMean: 'Observation' },
    'path: gender, tke: text': { didYouMean: 'take' },
    'path: gender, take: nubmer': { didYouMean: 'number' },
    'path: gender, take: ': { member: 'columns[1].take' },
    'path: Patient.gender': { member: 'columns[1].path' },
    'from: Row, path: gender': { member: 'columns[1].from' },
    'take: count, where: { path: code.coding.code, is: "http://loinc.org|2345-7" }': {
      member: 'columns[1].where',
    },
  }
  for (const [column, details] of Object.entries(faults))
    await t.rejects(
      read(column),
      { code: 'DEIDENTIFY_MAPPING', details: { file, line: 4, ...details } },
      column,
    )
  for (const code of ['042', '250.00', '1e3'])
    t.equal(
      (await read(`take: count, where: { path: code.coding.code, is: ${code} }`)).columns[1]!.where!
        .value,
      code,
    )
})

t.test('a filter that matches nothing is reported', async (t) => {
  t.match(
    (await run(t, { 'p.ndjson': lines(patient('a'), condition('c', 'a', '38341003')) })).text,
    /asthma: no Condition matches its filter/,
  )
})

t.test('the table reader points from FHIR to deidentify', async (t) => {
  const text = bundle('collection', patient('a'))
  const files = [
    Buffer.from(text),
    Buffer.from(`\ufeff${JSON.stringify(JSON.parse(text), null, 2)}`, 'utf16le'),
    gzipSync(lines(patient('a'), patient('b'))),
  ]
  for (const bytes of files)
    await t.rejects(
      readRecords([bytes], { names: [] }, () => {}),
      { code: 'TABLE_IS_FHIR', message: /stele deidentify/ },
    )
  await t.resolves(
    readRecords([Buffer.from('"resourceType",n\nPatient,1\n')], { names: [] }, () => {}),
  )
})
