// Goal: a listed word that the portal, the summary or a search shows closes the record that shows it.
// No list says what is shown. The test puts a word into each element of FHIR, and runs that code.
import { registerHooks } from 'node:module'
import * as fc from 'fast-check'
import t from 'tap'
import { encodeDescriptor, parseDescriptor } from '../../client/packs/descriptor.ts'
import { authorsOf, drugIndex, drugNames, foldedWords } from '../../client/summary/index.ts'
import { itemsOf, parseTests, summarizeChart, visitWordsOf } from '../../client/summary/index.ts'
import { judgeText } from '../../custodian/links/text-findings.ts'
import { withPlaceholders } from '../../institution/links/placeholders.ts'
import { titleOf } from '../../interop/fhir/facets.ts'
import { mainCodings } from '../../interop/fhir/fields.ts'
import { createLabeller, createStoredTextLabeller } from '../../interop/labels/labeller.ts'
import { fromHex, utf8Bytes } from '../../primitives/bytes.ts'
import { RESOURCE_TYPES, resourceWith, stringPathsOf } from '../helpers/inputs/fhir-elements.ts'
import { chartsOfCommand } from '../helpers/inputs/tangled-export.ts'
import { bySize } from '../helpers/runner/size.ts'

// The portal imports the SDK by its name, which would otherwise lead to the last build.
registerHooks({
  resolve: (name, context, next) =>
    next(name, { ...context, conditions: ['stele-source', ...context.conditions] }),
})
const { detailsOf } = await import('../../portal/chart/details.ts')
const { applyFilter, NO_FILTER } = await import('../../portal/chart/filter.ts')

t.setTimeout(600_000)

const SEED = Number(process.env['STELE_TEST_SEED'] ?? 186)
const NOW_MS = Date.parse('2026-10-01')
const WORDS = ['sertraline', 'Duloxetine', 'METHADONE', 'HIV', 'hiv', 'syphilis', 'Miscarriage']
const SNOMED = 'http://snomed.info/sct'
const RXNORM = 'http://www.nlm.nih.gov/research/umls/rxnorm'
const DRUG_NAMES = 'https://hospital.example/medication-name'
const PACKAGES = 'https://hospital.example/packages'
/** What may stand beside the element, and decide whether it is shown or read. */
const SIBLINGS = {
  Coding: [{}, { system: SNOMED, code: 'X1' }, { system: DRUG_NAMES }, { code: 'X1' }],
  Identifier: [{}, { system: DRUG_NAMES, value: '7' }, { system: PACKAGES }],
  Quantity: [{ value: 1 }, { value: 1, system: 'http://unitsofmeasure.org' }],
  Reference: [{}, { reference: 'Condition/1' }],
  Extension: [{ url: PACKAGES }, { valueBoolean: true }],
}
const PEOPLE = /^(?:Patient|Practitioner|PractitionerRole|RelatedPerson|Organization|Location)$/

const labeller = createLabeller()
const isClosed = ({ confidentiality }) => confidentiality === 'R' || confidentiality === 'V'
const closes = (resource) => isClosed(labeller.judge(resource.resourceType, resource))

/** The exceptions of labelling.md: names and addresses of people and organizations, and a vaccine's target. */
function staysUnread(resourceType, path, siblings) {
  const dotted = `${resourceType}.${path.map(({ name }) => name).join('.')}`
  const mayNameParty = ({ name, targets }) =>
    siblings.reference === undefined &&
    (targets.some((each) => PEOPLE.test(each)) ||
      /^(?:subject|for|performer|owner|author|onBehalfOf)$/.test(name))
  return (
    /^(?:Organization|Practitioner|PractitionerRole|Location)$/.test(resourceType) ||
    path.some(({ type }) => /^(?:HumanName|Address|ContactPoint|Signature)$/.test(type)) ||
    path.some(
      (step, at) => mayNameParty(step) && /^(?:display|identifier)$/.test(path[at + 1].name),
    ) ||
    /[iI]dentifier\.system$|\.assigner\.|\.authorString$|\.targetDisease\.|\.address$/.test(
      dotted,
    ) ||
    /^FamilyMemberHistory\.name$|^(?:Patient|RelatedPerson|Person)\.photo\./.test(dotted) ||
    // These identify a record.
    /^Observation\.focus\.reference$|\.(?:fullUrl|versionId|resourceType)$/.test(dotted)
  )
}

function toChartResource(json, at) {
  const { resourceType } = json
  const title = titleOf(resourceType, json)
  const descriptor = { resourceType, codes: mainCodings(resourceType, json), title }
  return {
    record: Uint8Array.of(at),
    subject: Uint8Array.of(1),
    source: { name: 'City' },
    descriptor: parseDescriptor(encodeDescriptor(descriptor)),
    bytes: utf8Bytes(JSON.stringify(json)),
  }
}

/** Lists the positions of the records whose row, page or descriptor shows the word, or that a search finds. */
function showing(resources, word) {
  const items = itemsOf(resources.map(toChartResource), NOW_MS)
  const describeVisit = visitWordsOf(items)
  const found = applyFilter(items, { ...NO_FILTER, words: word })
  return items.flatMap((item, at) => {
    const { title, value, flags, strength, resource } = item
    const page = [detailsOf(item), authorsOf(item), describeVisit(item), resource.descriptor]
    return found.includes(item) || has([title, value, flags, strength, page], word) ? at : []
  })
}

function has(shown, word) {
  // A link's `target` is another record, and the summary passes on a dosage's `id` without showing it.
  const text = JSON.stringify(shown, (key, value) =>
    /^(?:target|id)$/.test(key) ? undefined : value,
  )
  return foldedWords(text).includes(word.toLowerCase())
}

const isShown = (resource, word) =>
  showing([resource], word).length > 0 ||
  has(summarizeChart([toChartResource(resource, 0)], { nowMs: NOW_MS }), word)

t.test('a listed word in any shown element closes the record', async (t) => {
  const cases = RESOURCE_TYPES.flatMap((type) =>
    stringPathsOf(type).map((path) => ({ type, path })),
  )
  const draws = await fc.sample(fc.nat(), {
    seed: SEED,
    numRuns: cases.length,
    plugins: [fc.unbiased()],
  })
  const leaks = new Set()
  const seen = new Set()
  const counts = { closed: 0, closedAndShown: 0, unshown: 0 }
  for (const [at, { type, path }] of cases.entries()) {
    const word = WORDS[draws[at] % WORDS.length]
    const names = path.map(({ name }) => name)
    const text = /^(?:system|url)$/.test(names.at(-1)) ? `${PACKAGES}/${word}` : word
    for (const [variant, siblings] of (SIBLINGS[path.at(-2)?.type] ?? [{}]).entries()) {
      if (staysUnread(type, path, siblings)) continue
      const resource = resourceWith(type, path, text, siblings)
      if (closes(resource)) {
        // A sample shows that the display code runs.
        if (counts.closed++ % 100 === 0 && isShown(resource, word)) counts.closedAndShown++
        continue
      }
      // At the usual size, a seeded tenth of the places of an element stands for the others.
      const element = `${names.slice(-2)} ${variant}`
      if (seen.has(element) && draws[at] % bySize({ usual: 10, full: 1 }) > 0) continue
      seen.add(element)
      if (isShown(resource, word))
        leaks.add(`${type}.${names.join('.')} ${JSON.stringify(siblings)}`)
      else counts.unshown++
    }
  }
  t.strictSame([...leaks].slice(0, 60), [], `seed ${SEED}: ${JSON.stringify(counts)}`)
  t.ok(counts.closedAndShown > counts.closed / 200 && counts.unshown > 500)
})

const subject = { reference: 'Patient/p' }
const to = (reference) => ({ reference })
const concept = (system, code) => ({ coding: [{ system, code }] })
const medicine = (resourceType, id, more) => ({
  resourceType,
  id,
  subject,
  status: 'active',
  ...more,
})
/** Records that take a name from `Medication/m`, or cite one that does. */
const CITERS = [
  medicine('MedicationRequest', 'order', { medicationReference: to('Medication/m') }),
  medicine('MedicationAdministration', 'coded', {
    medicationCodeableConcept: concept(PACKAGES, 'P5'),
  }),
  medicine('MedicationDispense', 'supply', {
    authorizingPrescription: [to('MedicationRequest/order')],
  }),
  { resourceType: 'Medication', id: 'mix', ingredient: [{ itemReference: to('Medication/m') }] },
  medicine('MedicationStatement', 'mixed', { medicationReference: to('Medication/mix') }),
  {
    resourceType: 'Observation',
    id: 'level',
    subject,
    partOf: [to('MedicationAdministration/coded')],
  },
]
const OTHER = medicine('MedicationAdministration', 'other', {
  medicationCodeableConcept: concept(PACKAGES, 'P6'),
})

async function closedIds(resources) {
  const lines = [{ resourceType: 'Patient', id: 'p' }, ...resources].map((each) =>
    JSON.stringify(each),
  )
  const [chart] = (await chartsOfCommand(utf8Bytes(lines.join('\n')), labeller)).values()
  return chart.filter(isClosed).map(({ id }) => id)
}

t.test('a word that a drug lends to other records closes those too', async (t) => {
  const namings = stringPathsOf('Medication')
    .flatMap((path) =>
      (SIBLINGS[path.at(-2)?.type] ?? [{}]).map((siblings) => ({ path, siblings })),
    )
    .filter(({ path, siblings }) => !staysUnread('Medication', path, siblings))
    .filter(({ path, siblings }) => {
      const drug = { ...resourceWith('Medication', path, 'sertraline', siblings), id: 'm' }
      return showing([CITERS[0], drug], 'sertraline').includes(0)
    })
  t.ok(namings.length > 10, `${namings.length} ways to name a drug`)
  const order = fc.shuffledSubarray(CITERS, { minLength: CITERS.length })
  const property = fc.property(
    fc.constantFrom(...namings),
    fc.constantFrom(...WORDS),
    order,
    async ({ path, siblings }, word, citers) => {
      const { identifier = [], ...named } = resourceWith('Medication', path, word, siblings)
      const drug = {
        ...named,
        id: 'm',
        identifier: [...identifier, { system: PACKAGES, value: 'P5' }],
      }
      const closed = await closedIds([...citers, OTHER, drug])
      return String(closed.sort()) === String([drug, ...CITERS].map(({ id }) => id).sort())
    },
  )
  await t.resolves(fc.assert(property, { seed: SEED, numRuns: 80 }))
})

t.test('a word in a number passes on by the table of references', async (t) => {
  const identifier = [{ value: 'HIV-4711' }]
  const encounter = to('Encounter/visit')
  const closed = await closedIds([
    { resourceType: 'Encounter', id: 'visit', subject, identifier },
    { resourceType: 'DocumentReference', id: 'note', subject, context: { encounter: [encounter] } },
    { resourceType: 'Observation', id: 'pulse', subject, encounter },
    { resourceType: 'Observation', id: 'part', subject },
    {
      resourceType: 'DiagnosticReport',
      id: 'panel',
      subject,
      code: concept(SNOMED, 'syphilis'),
      result: [to('Observation/part')],
    },
  ])
  t.strictSame(closed.sort(), ['note', 'panel', 'part', 'visit'])
})

t.test('a name that the tables give to a code or a brand closes as that name does', async (t) => {
  const { ingredients, byCode, brands } = drugIndex()
  const order = (drug) => medicine('MedicationRequest', 'r', { medicationCodeableConcept: drug })
  const isListed = (text) => closes(order({ text }))
  const result = (code) => ({
    resourceType: 'Observation',
    code: concept('http://loinc.org', code),
  })
  const open = [
    ...[...ingredients.keys()].filter(isListed).flatMap(drugNames),
    ...[...brands].flatMap(([name, each]) => (each.ingredients.some(isListed) ? name : [])),
  ].filter((name) => !isListed(name))
  for (const [code, name] of byCode)
    if (isListed(name) && !closes(order(concept(RXNORM, code)))) open.push(`${code} ${name}`)
  for (const { name, codes } of parseTests().filter(({ name }) => isListed(name.en)))
    open.push(...codes.filter((code) => !closes(result(code))).map((code) => `${code} ${name.en}`))
  t.strictSame(open, ['paxlovid'], 'but for the treatment of COVID-19 that contains ritonavir')
  t.notOk(closes({ resourceType: 'Communication', note: [{ text: 'Called Yasmin' }] }))
})

t.test('numbers, names and addresses close nothing by chance', async (t) => {
  const result = (more) => closes({ resourceType: 'Observation', ...more })
  const identified = (value) => result({ identifier: [{ value }] })
  const hash = fc.uint8Array({ minLength: 32, maxLength: 32 })
  const property = fc.property(hash, (bytes) => !identified(Buffer.from(bytes).toString('hex')))
  await t.resolves(fc.assert(property, { seed: SEED, numRuns: 2000 }))
  t.strictSame(['PID-4711', 'PID 4711', 'STD0042', 'EDD', '9cd4e'].filter(identified), [])
  const typed = (type) => closes({ resourceType: 'Patient', identifier: [{ type, value: '7' }] })
  t.notOk(typed({ text: 'Patient id (PID)', ...concept(PACKAGES, 'PID') }))
  t.ok(typed({ text: 'PID of the STI clinic' }))
  const clinic = { display: 'HIV Clinic', identifier: { value: 'hiv-clinic' } }
  const identifier = [{ system: 'https://city.example/psychiatry', value: '1', assigner: clinic }]
  t.notOk(
    result({ identifier, performer: [clinic], code: concept('https://hiv.example/lab', 'K') }),
  )
  const targetDisease = [{ text: 'Human papillomavirus, a sexually transmitted infection' }]
  t.notOk(closes({ resourceType: 'Immunization', protocolApplied: [{ targetDisease }] }))
})

t.test('a random identifier closes nothing, and a word in a designed one does', async (t) => {
  const identified = (value) => closes({ resourceType: 'Observation', identifier: [{ value }] })
  // Each short word is planted in a random number, where chance would put it too rarely for a test.
  const filler = fc.stringMatching(/^[BJKQXZ]{1,3}[0-9]{1,2}$/)
  const property = fc.property(
    fc.constantFrom('HIV', 'hIv', 'AIDS', 'MDMA', 'rape', 'GENE', 'ETOH', 'SSRIQ', 'nrtiXz'),
    fc.array(filler, { minLength: 2, maxLength: 4 }),
    fc.nat(),
    (word, parts, at) => !identified(parts.toSpliced(at % parts.length, 0, `${word}7`).join('')),
  )
  await t.resolves(fc.assert(property, { seed: SEED, numRuns: 500 }))
  t.strictSame(['7K2M-9Q4Z-AIDS', 'AIDS-2026-A001'].map(identified), [false, true])
  const designed = ['HIV4711', '2026HIV001', 'S26HIV0012', 'HIV1RNA', 'lab-hiv-7k2m9q4z', 'ETOH24']
  const drugs = ['SERTRALINE50MG', 'X7K2DULoxetine9Q4Z', 'B4Q1XANAX05MG', 'sertraline_9cd4e']
  t.strictSame(
    [...designed, ...drugs].filter((value) => !identified(value)),
    [],
  )
})

t.test('a designed name with several numbers keeps its words', async (t) => {
  const url = (name) => `https://hospital.example/${name}`
  const closing = (place, names) =>
    names.filter((name) => closes({ resourceType: 'Observation', ...place(name) }))
  const long = ['takesSertraline50mgQ12h', 'dsm5Icd10HeroinDependence']
  const inLink = (name) => ({ extension: [{ url: url('link'), valueUri: url(name) }] })
  t.strictSame(closing(inLink, [...long, 'k2xAidsQ9zB4']), long)
  const names = [...long, 'dsm5Icd10OpioidUseDisorder']
  t.strictSame(
    closing((name) => ({ extension: [{ url: url(name), valueBoolean: true }] }), names),
    names,
  )
  const tests = ['HIV1P24AG', 'HIV1AND2AB', 'hiv2ab1x']
  t.strictSame(
    closing((value) => ({ identifier: [{ value }] }), [...tests, 'K2HIV1QZ']),
    tests,
  )
})

t.test("a GUID, a hash or a record id holds no word, also none of a hospital's own", async (t) => {
  const guid = '0a1b2c3d-face-4cd4-9edd-0123456789ab'
  const ids = [guid, `order_${guid}`, ...[32, 40, 64].map((size) => '9cd4e7face'.padEnd(size, '7'))]
  const closesWith = (words, more) => {
    const lists = [{ words: [{ words, level: 'R' }], codes: [], labels: [] }]
    return isClosed(createLabeller({ lists }).judge('Observation', more))
  }
  const places = (id) => [{ identifier: [{ value: id }] }, { note: [{ text: `See ${id}.` }] }]
  t.strictSame(
    ids.flatMap(places).filter((each) => closesWith(['face'], each)),
    [],
  )
  t.ok(closesWith(['face'], { note: [{ text: `Face, see ${guid}` }] }))
  t.ok(closesWith([guid], { note: [{ text: `Study ${guid}` }] }), 'unless its list has that id')
})

t.test('the id that stands for a name in a stored record closes nothing', async (t) => {
  const reason = { reference: 'Condition/1', display: 'Asthma' }
  const text = { status: 'generated', div: '<div>Salbutamol for Asthma</div>' }
  const sent = medicine('MedicationRequest', 'order', { text, reasonReference: [reason] })
  const named = { holder: reason, display: 'Asthma', record: fromHex('9cd4e'.padEnd(64, '7')) }
  const stored = Buffer.from(withPlaceholders(utf8Bytes(JSON.stringify(sent)), sent, [named]))
  t.equal(stored.toString().match(/9cd4e/g).length, 2)
  t.equal(judgeText(JSON.parse(stored), undefined, createStoredTextLabeller()), undefined)
})
