// Dividing an export must change no owner and no label, and a resume must lose no part.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import * as fc from 'fast-check'
import t from 'tap'
import { linesOf } from '../../gateway/fhir/import/lines.ts'
import { resourceSelector } from '../../institution/identity/import-routing.ts'
import { Pace, throughOutage } from '../../institution/load/pace.ts'
import { placesOf, planPart, readPart, sortFiles } from '../../institution/load/plan-part.ts'
import { SortedExport } from '../../institution/load/sorted-export.ts'
import { progressText, storeParts } from '../../institution/load/store-parts.ts'
import { planImport } from '../../interop/fhir/import/plan.ts'
import { memorySpool } from '../../interop/fhir/import/resource-store.ts'
import { createLabeller } from '../../interop/labels/labeller.ts'
import { loadValidator } from '../../interop/validation/validate.ts'
import { SteleError } from '../../primitives/error.ts'
import { CORPUS_ABSENT, corpusPath } from '../helpers/corpus.ts'
import { bySize } from '../helpers/runner/size.ts'

t.setTimeout(0)
const options = { labeller: createLabeller(), validator: await loadValidator(), warn: () => {} }
const fileOf = (name, chunks) => ({
  name,
  inFolder: true,
  async *open() {
    yield* chunks()
  },
})
const lineOf = (resource) => Buffer.from(`${JSON.stringify(resource)}\n`)
const to = (reference) => ({ reference })

async function sort(t, files) {
  const sorted = new SortedExport()
  t.teardown(() => sorted.close())
  await sortFiles(files, sorted, options.warn)
  return { sorted, size: await sorted.finish() }
}

function chartsOf(plan) {
  const select = resourceSelector(plan, true)
  return plan.patients
    .filter((patient) => plan.countOf(patient) > 0)
    .flatMap((patient) =>
      select({ patient }).map(({ name, digest, confidentiality, topics, codes }) =>
        JSON.stringify([
          patient.sourceIds.toSorted(),
          name,
          confidentiality,
          topics,
          codes,
          digest,
        ]),
      ),
    )
}

async function compare(t, files) {
  const whole = chartsOf(await planImport(files, { ...options, spool: memorySpool() }))
  const { sorted, size } = await sort(t, files)
  const divided = []
  for (let number = 0; number < size.parts; number++) {
    const part = readPart(sorted, await sorted.part(number))
    if (part.stage === 'patient' || part.stage === 'referred')
      divided.push(...chartsOf(planPart(part, options)))
  }
  t.ok(whole.length > 500)
  t.same([...new Set(whole).symmetricDifference(new Set(divided))], [])
  // A shared resource may reach a chart through two parts, and is then found unchanged.
  const countOf = (all) => all.filter((each) => !/ (?:Medication|Practitioner)\//.test(each)).length
  t.equal(countOf(divided), countOf(whole))
  return { sorted, size }
}

const TYPES = [
  'Condition',
  'Observation',
  'Encounter',
  'DocumentReference',
  'DiagnosticReport',
  'MedicationRequest',
  'Binary',
  'Provenance',
  'Medication',
  'Practitioner',
]

/** Four patients, and resources that cite each other across their charts. */
function worldOf(draws, world) {
  const label = (isClosed) =>
    isClosed && {
      meta: {
        security: [
          { system: 'http://terminology.hl7.org/CodeSystem/v3-Confidentiality', code: 'V' },
        ],
      },
    }
  const idOf = (n) => `${world}-${n}`
  const numberOf = (n) => ({ system: 'urn:mrn', value: `M${world}-${n}` })
  const patients = [0, 1, 2, 3].map((n) => ({
    resourceType: 'Patient',
    id: idOf(n),
    identifier: [numberOf(n === 2 && world % 5 === 0 ? 1 : n)],
    birthDate: world % 2 === 0 ? '1980' : `198${n}`,
    ...label(n === 0 && world % 4 === 0),
    ...(n === 3 &&
      world % 3 === 0 && { link: [{ type: 'replaced-by', other: to(`Patient/${idOf(2)}`) }] }),
  }))
  const others = draws.map(([resourceType, owner, form, cited, level], n) => {
    const target = to(`${draws[cited][0]}/${idOf(cited)}`)
    const subject =
      [
        { identifier: numberOf(owner) },
        { identifier: { value: numberOf(owner).value } },
        { display: 'Ana' },
      ][form] ?? to(`Patient/${idOf(owner)}`)
    const fields = {
      Condition: { subject, evidence: [{ detail: [target] }] },
      Observation: { subject, encounter: target },
      Encounter: { subject, reasonReference: [target] },
      DocumentReference: { subject, content: [{ attachment: { url: target.reference } }] },
      DiagnosticReport: { subject, result: [target] },
      MedicationRequest: { subject, medicationReference: target },
      Binary: { contentType: 'text/plain', data: 'U2Vlbg==' },
      Provenance: { target: [target] },
      Medication: { code: { coding: [{ system: 'urn:drugs', code: `${n}` }] } },
    }[resourceType]
    return { resourceType, id: idOf(n), ...label(level === 0), ...fields }
  })
  return [...patients, ...others]
}

t.test('the parts of an export give the charts and labels of the whole', async (t) => {
  const draw = fc.tuple(fc.constantFrom(...TYPES), fc.nat(4), fc.nat(7), fc.nat(13), fc.nat(5))
  const numRuns = bySize({ usual: 80, full: 1200 })
  const worlds = await fc.sample(fc.array(draw, { minLength: 14, maxLength: 14 }), {
    seed: 45,
    numRuns,
    plugins: [fc.unbiased()],
  })
  const all = worlds.flatMap(worldOf).sort((a, b) => a.resourceType.localeCompare(b.resourceType))
  const files = [fileOf('all.ndjson', () => all.map(lineOf))]
  const first = await compare(t, files)
  const second = await sort(t, files)
  const partsOf = async ({ sorted, size }) =>
    JSON.stringify([
      size,
      await Promise.all(Array.from({ length: size.parts }, (_, n) => sorted.part(n))),
    ])
  t.equal(await partsOf(second), await partsOf(first), 'the same parts under another hash key')
})

const folder = corpusPath('fhir-bulk')
const skip = folder === undefined && CORPUS_ABSENT
t.test('so do those of a published export', { skip }, async (t) => {
  await compare(
    t,
    readdirSync(folder).map((name) => fileOf(name, () => [readFileSync(join(folder, name))])),
  )
})

t.test('a part stays small, though all share a placeholder and a practitioner', async (t) => {
  const patients = bySize({ usual: 200, full: 1_000_000 })
  function* lines() {
    for (let n = 0; n < 10 * patients; n++) {
      const about = { subject: to(`Patient/${n % patients}`), performer: [to('Practitioner/1')] }
      yield lineOf({ resourceType: 'Observation', id: `${n}`, ...about })
    }
    for (let n = 0; n < patients; n++) {
      const identifier = [`M${n}`, '999-99-9999'].map((value) => ({ system: 'urn:mrn', value }))
      yield lineOf({ resourceType: 'Patient', id: `${n}`, identifier })
      yield lineOf({ resourceType: 'Practitioner', id: '1' })
    }
  }
  const startedMs = performance.now()
  const { sorted, size } = await sort(t, [fileOf('all.ndjson', lines)])
  t.comment(
    `${size.lines} lines in ${Math.round(performance.now() - startedMs)} ms, ${process.resourceUsage().maxRSS >> 10} MiB`,
  )
  t.equal(size.lines, 11 * patients + 1)
  t.equal((await sorted.part(size.parts - 1)).lines.length, 12)
})

t.test('a part has a limit, and one that fails names each of its patients', async (t) => {
  const identifier = [{ system: 'urn:family', value: 'F-4711' }]
  const all = [
    ...['1950', '1980'].map((id) => ({ resourceType: 'Patient', id, birthDate: id, identifier })),
    ...['a', 'b'].map((text) => ({
      resourceType: 'Condition',
      id: '1',
      code: { text },
      subject: to('Patient/1980'),
    })),
    ...[0, 1, 2].map((n) => ({
      resourceType: 'Medication',
      id: `${n}`,
      ingredient: [{ itemReference: to(`Medication/${n + 1}`) }],
    })),
  ]
  const { sorted } = await sort(t, [fileOf('all.ndjson', () => all.map(lineOf))])
  const family = readPart(sorted, await sorted.part(0))
  t.throws(() => planPart(family, options), { code: /^FHIR_/ })
  t.same(
    placesOf(family).map(({ line }) => line),
    [1, 2],
  )
  t.equal((await sorted.part(1)).lines.length, 1, 'a chain is not read once for each link')
  const cut = await sorted.part(0, 2)
  t.equal(cut.lines.length, 3)
  t.throws(() => planPart(readPart(sorted, cut), options), { code: 'FHIR_TOO_LARGE' })
  t.throws(() => linesOf(sorted, cut), { status: 413 })
})

t.test('a resume stores what is missing, and all again after a rollback', async (t) => {
  let hash = 'a'
  let saved = undefined
  const call = async () => ({ committed: { height: 1, hash }, summary: { hash } })
  const institution = {
    client: { call, signer: () => ({}), nowMs: Date.now },
    custodian: { tagKey: async () => {} },
  }
  const part = async (number) => ({
    number,
    stage: number < 50 ? 'patient' : 'rest',
    lines: [{ role: 'own', length: 1 }],
  })
  async function run(failing) {
    const stored = []
    const counts = await storeParts(institution, {
      sorted: { part },
      size: { parts: 60, lines: 60 },
      lanesMax: 8,
      tickMs: 1,
      saved,
      save: async (checkpoint) => failing && (saved = checkpoint),
      onProgress: () => {},
      async store({ number }) {
        await sleep(number % 3)
        if (number !== failing) return stored.push(number) && { stored: 1 }
        const isOvertaken = () => stored.includes(49) && saved?.next >= failing
        while (!isOvertaken()) await sleep(1)
        throw new Error('stopped')
      },
    }).catch(({ message }) => message)
    return [counts, Math.min(...stored), stored.length]
  }
  t.same(await run(20), ['stopped', 0, 49], 'the next stage waits')
  t.same(await run(), [{ stored: 60 }, 20, 40])
  hash = 'b'
  t.same(await run(), [{ stored: 60 }, 0, 60])
})

t.test('the load backs off, waits for an outage, and tells the time left', async (t) => {
  const pace = new Pace(6)
  const lanes = [200, 210, 250, 400, Infinity, 400, 400, 200].map(
    (ms) => (pace.observe(ms), pace.lanes),
  )
  t.same(lanes, [5, 6, 6, 3, 2, 1, 1, 2])
  const errors = [true, false].map(
    (retryable) =>
      new SteleError({ code: 'CUSTODIAN_UNREACHABLE', message: `${retryable}`, retryable }),
  )
  await t.rejects(
    throughOutage(() => Promise.reject(errors.shift())),
    { message: 'false' },
  )
  t.equal(
    progressText({ done: 1, total: 4, remainingMs: 3_700_000 }),
    '1 of 4 resources (25%), about 1 h 2 min left',
  )
})
