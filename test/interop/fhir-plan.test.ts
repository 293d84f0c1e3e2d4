// Goal: across the files of an import, each resource gets the right patient, name and level.
import * as fc from 'fast-check'
import t from 'tap'
import { readBundle } from '../../interop/fhir/bundle.ts'
import { IMPORT_LIMITS } from '../../interop/fhir/import/planner.ts'
import { recognise, requireOnePatient } from '../../interop/fhir/record.ts'
import { LEVEL_BY_SENSITIVITY } from '../../interop/fhir/sensitivity-table.ts'
import type { Sensitivity } from '../../interop/fhir/sensitivity-table.ts'
import { packLevel, unpackLevel } from '../../interop/fhir/import/spread.ts'
import {
  about,
  bundle,
  emil,
  HIV,
  label,
  levelsOf,
  MRN,
  ndjson,
  nora,
  planOf,
  planWith,
  to,
} from '../helpers/inputs/fhir-files.ts'

const SEVERAL = { code: 'FHIR_SEVERAL_PATIENTS' }
const uuid = (n: number) => `urn:uuid:00000000-0000-4000-8000-${String(n).padStart(12, '0')}`
const read = (content: object) => readBundle(Buffer.from(JSON.stringify(content)))
const resourcesOf = async (...contents: (object | string)[]) =>
  (await planOf(...contents)).allResources()
const subject = (target: object, more: object = {}) =>
  about('Observation', 'o', { subject: target, ...more })
const inside = (patient: object) => subject(to('#p'), { contained: [{ ...patient, id: 'p' }] })
const file = {
  resourceType: 'Binary',
  id: 'file',
  contentType: 'text/plain',
  data: btoa('All is well.'),
}
const holder = (more: object = {}) =>
  about('DocumentReference', 'doc', { content: [{ attachment: { url: 'Binary/file' } }], ...more })

t.test('a bundle that holds another person is refused, however that person is named', async (t) => {
  const other = to('Patient/emil')
  const own = to('Patient/nora')
  const strangers = {
    'second Patient': emil(),
    'same id': emil({ id: 'nora' }),
    'twin under the same id': nora({ name: [{ given: ['Ida'], family: 'Aldous' }] }),
    'same record number': emil({ identifier: nora().identifier }),
    'relative as seealso': emil({ link: [{ type: 'seealso', other: own }] }),
    contained: inside(emil({ identifier: [] })),
    'contained with her number': inside(emil({ identifier: nora().identifier })),
    'contained and unused': about('Basic', 'b', { contained: [emil()] }),
    'name alone': subject({ display: 'Emil Torvik' }),
    'name of a relative': subject({ display: 'Emil Aldous' }),
    'encoded search': subject(to(`Patient?identifier=${encodeURIComponent(`${MRN}|B-200`)}`)),
    Group: { resourceType: 'Group', member: [{ entity: own }, { entity: other }] },
    'member by number': {
      resourceType: 'Group',
      type: 'person',
      member: [{ entity: { identifier: emil().identifier[0] } }],
    },
    Person: { resourceType: 'Person', link: [{ target: other }] },
    Communication: about('Communication', 'c', { recipient: [other] }),
    Appointment: { resourceType: 'Appointment', participant: [{ actor: own }, { actor: other }] },
    Account: about('Account', 'a', { subject: [own, other] }),
    nested: bundle([emil()]),
  }
  for (const [how, stranger] of Object.entries(strangers)) {
    await t.rejects(planOf(bundle([nora(), stranger])), SEVERAL, how)
    t.throws(
      () => requireOnePatient(read(bundle([nora(), stranger]))),
      SEVERAL,
      `readBundle: ${how}`,
    )
    const asLines = planOf(ndjson(nora(), stranger)).then((plan) => plan.allResources())
    await t.rejects(asLines, SEVERAL, `NDJSON for one account: ${how}`)
  }
  await t.rejects(planOf(nora(), emil({ id: 'nora' })), SEVERAL, 'one id in two files')
  await t.rejects(planOf(strangers.Group), SEVERAL, 'a Group on its own')
})

t.test('one person under several names is one patient', async (t) => {
  const search = `identifier=${encodeURIComponent(`${MRN}|B-100`)}`
  const merged = { id: 'old', identifier: [{ system: MRN, value: 'B-099' }] }
  const same = {
    'encoded search': subject(to(`Patient?${search}`)),
    'search on a server': subject(to(`https://a.example/fhir/Patient?active=true&${search}`)),
    'search without a system': subject(to('Patient?identifier=B-100')),
    'search by id': subject(to('Patient?_id=nora')),
    version: subject(to('https://a.example/fhir/Patient/nora/_history/4')),
    identifier: subject({ identifier: nora().identifier[0] }),
    name: subject({ display: 'ALDOUS, Mrs. Nora J.' }),
    contained: inside(nora({ identifier: [] })),
    merged: nora({ ...merged, link: [{ type: 'replaced-by', other: to('Patient/nora') }] }),
    'insured through a relative': {
      resourceType: 'Coverage',
      beneficiary: to('Patient/nora'),
      subscriber: to('Patient/emil'),
    },
  }
  for (const [how, resource] of Object.entries(same)) {
    for (const files of [[bundle([nora(), resource])], [resource, nora()]]) {
      const plan = await planOf(...files)
      t.same(
        plan.patients.map((patient) => plan.countOf(patient)),
        [2],
        how,
      )
    }
    t.doesNotThrow(() => requireOnePatient(read(bundle([nora(), resource]))), how)
  }
  const link = [{ type: 'replaces', other: to('Patient/gone') }]
  const { patients } = await planOf(ndjson(subject(to('Patient/gone')), nora({ link })))
  t.match(patients, [{ names: ['Nora Aldous'], birthDates: ['1979-04-02'], hasResource: true }])
  t.same([patients.length, patients[0]?.linkedIds], [1, ['nora', 'gone']])
  const version = (versionId: string, birthDate: string) => nora({ meta: { versionId }, birthDate })
  const history = bundle([version('2', '1979-04-20'), version('1', '1979-04-02')])
  t.equal((await planOf(history)).patients.length, 1, 'a corrected birth date')
})

t.test('an export is divided by patient; what fits no single chart is left out', async (t) => {
  const members = ['nora', 'emil'].map((id) => ({ entity: to(`Patient/${id}`) }))
  const plan = await planOf(
    ndjson(file, { resourceType: 'Provenance', id: 'prov', target: [to('Observation/o')] }),
    ndjson(holder({ subject: to('Patient/emil') }), about('Observation', 'o')),
    ndjson({ resourceType: 'Practitioner', id: 'dr' }, { resourceType: 'Medication', id: 'med' }),
    ndjson({ resourceType: 'Group', id: 'all', member: members }, { ...file, id: 'stray' }),
    ndjson(nora(), emil(), about('Basic', 'named', { subject: { display: 'Nora Aldous' } })),
  )
  t.same(
    plan.patients.map((patient) => plan.resourcesOf(patient).map(({ id }) => id)),
    [
      ['prov', 'o', 'nora'],
      ['file', 'doc', 'emil'],
    ],
  )
  t.same(
    plan.shared().map(({ id }) => id),
    ['dr', 'med'],
  )
  t.match(
    plan.warnings.map(({ message }) => message),
    [/^Group\/all/, /^Binary\/stray/, /^Basic\/named/],
  )
  t.throws(() => plan.allResources(), SEVERAL)
})

t.test(
  'a label spreads along any path and any spelling of a reference, across files',
  async (t) => {
    const identifier = { system: 'https://birchfield.example/problems', value: 'P 7' }
    const closed = {
      fullUrl: uuid(1),
      resource: about('Condition', 'dx', { code: HIV, identifier: [identifier] }),
    }
    const token = `${identifier.system}|${identifier.value}`
    const citing = {
      focus: { focus: [to('Condition/dx')] },
      related: { context: { related: [to('https://a.example/fhir/Condition/dx/_history/2')] } },
      section: { section: [{ section: [{ entry: [to(uuid(1))] }] }] },
      extension: {
        extension: [{ url: 'https://a.example/why', valueReference: to('Condition/dx') }],
      },
      conditional: { problem: [to(`Condition?identifier=${token}`)] },
      encoded: { problem: [to(`Condition?identifier=${encodeURIComponent(token)}`)] },
      encodedWhole: { problem: [to(encodeURIComponent(`Condition?identifier=${token}`))] },
      alternatives: { problem: [to(`Condition?identifier=x,${token}`)] },
      logical: { supportingInfo: [{ identifier }] },
      contained: {
        contained: [{ resourceType: 'Goal', id: 'g', addresses: [to('Condition/dx')] }],
      },
      copy: { contained: [{ resourceType: 'Condition', id: 'c', identifier: [identifier] }] },
      chain: { request: to('Basic/focus') },
    }
    const resources = Object.entries(citing).map(([id, more]) => about('Basic', id, more))
    const open = about('Basic', 'open', { focus: [to('Condition/other')] })
    const expected = {
      ...Object.fromEntries(resources.map(({ id }) => [id, 'V'])),
      dx: 'V',
      open: 'N',
    }
    t.same(levelsOf(await planOf(bundle([...resources, open, closed]))), expected, 'one bundle')
    t.same(
      levelsOf(await planOf(ndjson(...resources, open), bundle([closed]))),
      expected,
      'two files',
    )

    const earlier = (await resourcesOf(bundle([closed]))).flatMap(({ leaves }) => leaves)
    const later = (await planOf(ndjson(...resources, open))).allResources(earlier)
    t.equal(
      later.map(({ confidentiality }) => confidentiality).join(''),
      `${'V'.repeat(12)}N`,
      'two imports',
    )
    t.match(later[0], { topics: ['hiv'], follows: 'an earlier import' })
    t.match(later[11], { follows: 'Basic/focus' })
  },
)

t.test("a visit closes its notes; only a sender's label closes everything", async (t) => {
  const visit = (more: object) => about('Encounter', 'visit', more)
  const during = [
    about('Observation', 'pulse', {
      encounter: to('Encounter/visit'),
      performer: [to('Practitioner/dr')],
    }),
    about('DocumentReference', 'note', { context: { encounter: [to('Encounter/visit')] } }),
  ]
  const doctor = { resourceType: 'Practitioner', id: 'dr', name: [{ text: 'HIV nurse' }] }
  const cases = [
    [visit({ reasonCode: [HIV] }), 'NV'],
    [visit(label('R')), 'RR'],
    [doctor, 'NN'],
    [nora({ extension: [{ url: 'https://a.example/x', valueCodeableConcept: HIV }] }), 'NN'],
    [nora(label('V')), 'VV'],
    [emil(label('V')), 'NN'],
  ] as const
  for (const [source, expected] of cases) {
    const { pulse, note } = levelsOf(await planOf(ndjson(...during), source))
    t.equal(pulse + note, expected, source.resourceType)
    if (source.id === 'emil') continue
    const earlier = (await resourcesOf(source)).flatMap(({ leaves }) => leaves)
    const later = (await planOf(ndjson(...during))).allResources(earlier)
    t.equal(
      later.map(({ confidentiality }) => confidentiality).join(''),
      expected,
      'in a later import',
    )
  }
})

t.test(
  'results follow the heading of their report, and entries that of their document',
  async (t) => {
    const result = [to('Observation/a'), to('Observation/b')]
    const parts = async (report: object, b: object = {}) => {
      const files = [
        about('DiagnosticReport', 'r', { result, ...report }),
        ndjson(about('Observation', 'a'), about('Observation', 'b', b)),
      ]
      return Object.values(levelsOf(await planOf(...files))).join('')
    }
    t.equal(await parts({ code: HIV }), 'VVV')
    t.equal(await parts(label('R')), 'RRR')
    t.equal(await parts({}, { code: HIV }), 'VNV', 'one result does not close the others')
    const document = (confidentiality: string) =>
      bundle([about('Composition', 'c', { confidentiality }), about('Observation', 'o')], {
        type: 'document',
      })
    t.same(levelsOf(await planOf(document('R'))), { c: 'R', o: 'R' })
    t.same(levelsOf(await planOf(document('N'))), { c: 'N', o: 'N' })
  },
)

t.test('a birth date in another spelling is kept whole and reported', async (t) => {
  const plan = await planOf(nora({ birthDate: '2 April 1979' }))
  t.match(plan, {
    patients: [{ birthDates: ['2 April 1979'] }],
    warnings: [{ kind: 'birth-date' }],
  })
})

t.test('a Binary and its document follow each other', async (t) => {
  t.same(levelsOf(await planOf(holder(), file)), { doc: 'N', file: 'N' })
  t.same(levelsOf(await planOf(holder(label('V')), file)), { doc: 'V', file: 'V' })
  t.same(levelsOf(await planOf({ ...file, ...label('V') }, holder())), { doc: 'V', file: 'V' })
  t.match(await resourcesOf(holder()), [
    { confidentiality: 'R', unjudged: [{ kind: 'external-attachment' }] },
  ])
  const earlier = (await resourcesOf(holder(label('V')))).flatMap(({ leaves }) => leaves)
  t.equal((await planOf(file)).allResources(earlier)[0]?.confidentiality, 'V', 'it arrives later')
})

t.test('bundles of two patients that count their ids alike stay apart', async (t) => {
  const chart = (patient: { id: string }, code: object) => {
    const own = { subject: to(`Patient/${patient.id}`) }
    const reasonReference = [to('Condition/1')]
    return bundle([
      patient,
      about('Condition', '1', { ...own, code }),
      about('Procedure', '1', { ...own, reasonReference }),
    ])
  }
  const plan = await planOf(chart(nora(), HIV), chart(emil(), { text: 'Sprain' }))
  t.equal([...plan.summaries()].map(({ confidentiality }) => confidentiality).join(''), 'NVVNNN')
})

t.test('a resource is closed exactly if a chain of references leads to a closed one', async (t) => {
  const node = fc.record({
    isClosed: fc.nat(5).map((n) => n === 0),
    cites: fc.array(fc.nat(11), { maxLength: 2 }),
  })
  const property = fc.property(
    fc.array(node, { minLength: 12, maxLength: 12 }),
    fc.nat(12),
    async (nodes, cut) => {
      const resources = nodes.map(({ isClosed, cites }, id) =>
        about('Basic', `${id}`, {
          ...(isClosed && label('R')),
          basedOn: cites.map((n) => to(`Basic/${n}`)),
        }),
      )
      const levels = levelsOf(await planOf(bundle(resources.slice(0, cut)), resources.slice(cut)))
      const reaches = (id: number, seen: number[]): boolean =>
        !seen.includes(id) &&
        (nodes[id]!.isClosed || nodes[id]!.cites.some((n) => reaches(n, [...seen, id])))
      return nodes.every((_, id) => levels[id] === (reaches(id, []) ? 'R' : 'N'))
    },
  )
  await t.resolves(fc.assert(property, { seed: 11, numRuns: 80 }))
  const all = {
    confidentiality: 'V',
    sensitivities: Object.keys(LEVEL_BY_SENSITIVITY).sort() as Sensitivity[],
  } as const
  t.same(unpackLevel(packLevel(all)), all, 'every category has a bit')
  t.ok(packLevel(all) > 0)
})

t.test('no resource silently replaces another', async (t) => {
  const result = (valueString: string, more: object = {}) =>
    about('Observation', 'o', { valueString, ...more })
  const CONFLICT = { code: 'FHIR_ID_CONFLICT' }
  await t.rejects(planOf(bundle([result('a'), result('b')])), {
    ...CONFLICT,
    details: { entry: 1, other: { entry: 0 } },
  })
  await t.rejects(planOf(ndjson(result('a'), result('b'))), { ...CONFLICT, details: { line: 2 } })
  await t.rejects(planOf(result('a'), result('b', { effectiveDateTime: '2024' })), CONFLICT)

  const newestFirst = async (...contents: (object | string)[]) =>
    (await resourcesOf(...contents))
      .map(({ bytes }) => JSON.parse(Buffer.from(bytes).toString()).valueString)
      .join('')
  const version = (text: string, versionId: string) => result(text, { meta: { versionId } })
  t.equal(await newestFirst(bundle([result('b'), result('a')], { type: 'history' })), 'ba')
  t.equal(
    await newestFirst(ndjson(version('b', '9'), version('c', '10'), version('a', '1'))),
    'cba',
  )
  t.equal(
    await newestFirst(result('a'), result('b'), result('a')),
    'aba',
    'a correction is taken back',
  )
  t.equal(await newestFirst(result('a'), bundle([result('a')])), 'a')
  t.match((await planOf(result('a'), result('b'))).warnings, [{ kind: 'replaced', file: '2.json' }])
  t.match((await planOf(result('a'), result('a'))).warnings, [
    { kind: /^duplicate$/, file: '2.json' },
  ])
  const relabelled = await resourcesOf(result('a'), result('a', label('V')))
  t.same(
    relabelled.map(({ confidentiality }) => confidentiality),
    ['V', 'V'],
  )
})

t.test('names last across exports, and stay as stored where they were right', async (t) => {
  const card = (occurrenceDateTime: string) =>
    bundle([
      { fullUrl: 'resource:0', resource: nora({ id: undefined, identifier: [] }) },
      {
        fullUrl: 'resource:1',
        resource: { resourceType: 'Immunization', patient: to('resource:0'), occurrenceDateTime },
      },
    ])
  const cards = await resourcesOf(card('2020'), card('2023'))
  t.same(
    cards.map(({ resourceType }) => resourceType),
    ['Patient', 'Immunization', 'Immunization'],
  )
  t.not(cards[1]?.name, cards[2]?.name)
  t.match(cards[1]?.former, { name: 'resource:0 resource:1', isUnique: false })

  const update = (n: number, valueString: string, url: string) =>
    bundle([
      {
        fullUrl: uuid(n),
        resource: nora({ id: undefined }),
        request: { method: 'POST', url: 'Patient', ifNoneExist: `identifier=${MRN}|B-100` },
      },
      {
        fullUrl: uuid(n + 1),
        resource: about('Observation', undefined, { subject: to(uuid(n)), valueString }),
        request: { method: 'PUT', url },
      },
    ])
  const plain = 'Observation?identifier=urn:lab|5'
  const encoded = 'Observation?identifier=urn%3Alab%7C5'
  const [first, again, corrected] = [
    update(1, 'a', plain),
    update(3, 'a', plain),
    update(5, 'b', encoded),
  ].map((each) => recognise(read(each))[1]!)
  t.same([again?.name, again?.digest, corrected?.name], [first?.name, first?.digest, first?.name])
  t.not(corrected?.digest, first?.digest)
  t.equal(first?.former?.isUnique, true)

  const ordinary = bundle([
    {
      fullUrl: uuid(1),
      resource: nora(),
      request: { method: 'POST', ifNoneExist: 'identifier=B-100' },
    },
    {
      fullUrl: 'https://a.example/fhir/Condition/c',
      resource: about('Condition', 'c', { subject: to(uuid(1)) }),
    },
    { resourceType: 'Organization', id: 'h' },
    about('Basic', undefined),
  ])
  const planned = await resourcesOf(ordinary)
  // The names and the digest that version 0.1.0 gives.
  const digest = '563cdc0f353b0ab916cd0c2b2ea818ef7649929497f823bcf7ce7e3fc85c67d3'
  t.same(
    planned.map(({ name }) => name),
    [
      'Patient/nora Patient/nora',
      'Patient/nora Condition/c',
      ' Organization/h',
      `Patient/nora #entry-3 ${digest}`,
    ],
  )
  const namings = (list: Parameters<typeof recognise>[0]) =>
    recognise(list).map(({ name, digest, former }) => [name, digest, former])
  t.same(namings(planned), namings(read(ordinary)))
  t.notOk(planned.some(({ former }) => former))
  t.equal(
    (await resourcesOf(ndjson(about('Condition', 'c'))))[0]?.name,
    planned[1]?.name,
    'also as NDJSON',
  )
})

t.test('an import is refused as soon as it passes a limit, and warnings are bounded', async (t) => {
  const lines = ndjson(
    ...['a', 'b', 'c'].map((id) =>
      about('Basic', id, { subject: to(`Patient/${id}`), focus: [to('Basic/x')] }),
    ),
  )
  for (const name of Object.keys(IMPORT_LIMITS)) {
    const planUpTo = (limit: number) =>
      planWith({ limits: { ...IMPORT_LIMITS, [name]: limit } }, lines)
    t.equal((await planUpTo(3)).count, 3)
    await t.rejects(planUpTo(1), { code: 'FHIR_TOO_LARGE', details: { line: 2, [name]: 1 } })
  }
  const { warnings } = await planOf(
    bundle(Array.from({ length: 500 }, () => ({ request: { method: 'DELETE', url: 'Basic/a' } }))),
  )
  t.same([warnings.length, warnings.at(-1)?.message.slice(0, 8)], [21, '480 more'])
})
