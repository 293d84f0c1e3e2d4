// Goal: a susceptibility stays with the organism for which it was reported, in any order of arrival.
import * as fc from 'fast-check'
import t from 'tap'
import { stateOf, withState } from '../../interop/updates/state.ts'
import { releasedForms } from '../../interop/updates/identity-form.ts'
import { cultureMessages, LAYOUTS, type Layout } from '../helpers/inputs/cultures.ts'
import { at, order, oru, result } from '../helpers/inputs/feed-messages.ts'
import { MemoryChart } from '../helpers/worlds/memory-chart.ts'
import { rereadInMemory } from '../helpers/worlds/reread.ts'

t.setTimeout(0)

const SEED = Number(process.env['STELE_TEST_SEED'] ?? 1)
const RUNS = process.env['STELE_TEST_TIER'] === 'full' ? 200 : 25
const FAECALIS = 'Enterococcus faecalis'
const FAECIUM = 'Enterococcus faecium'
const COLI = 'Escherichia coli'
const AUREUS = 'Staphylococcus aureus'
const DRUGS = ['Amikacin', 'Meropenem', 'Vancomycin']

const isDrug = ({ code }): boolean => code.coding[0].code !== 'ORG'
const validResults = (chart: MemoryChart) =>
  chart.list('Observation').filter(({ status }) => !/error|cancelled/.test(status))

/** Lists each valid susceptibility with the organism that it cites. Brackets mark one that it only names. */
function susceptibilities(chart: MemoryChart) {
  const byReference = new Map(
    chart.list('Observation').map((each) => [`urn:uuid:${each.id}`, each]),
  )
  return validResults(chart)
    .filter(isDrug)
    .map((json) => {
      const [{ reference = '', display = '' } = {}] = json.derivedFrom ?? []
      const organism = byReference.get(reference)?.valueString ?? `(${display})`
      return {
        json,
        display,
        organism,
        line: `${organism}: ${json.code.text ?? json.code.coding[0].code}`,
      }
    })
}
const linesOf = (chart: MemoryChart): string[] =>
  susceptibilities(chart)
    .map(({ line }) => line)
    .sort()

async function chartOf(...messages: string[]): Promise<MemoryChart> {
  const chart = new MemoryChart()
  await chart.send(...messages)
  return chart
}

const isolates = fc.uniqueArray(
  fc.record({ organism: fc.constantFrom(FAECALIS, FAECIUM, COLI), drugs: fc.subarray(DRUGS) }),
  { minLength: 1, maxLength: 3, selector: ({ organism }) => organism },
)
const statuses = fc.constantFrom('PF', 'FC', 'PP', 'PPF', 'PFC', 'FCC')

/** The versions of a report, and their messages in some order, with some of them resent. */
const historyIn = (layout: Layout) =>
  fc.tuple(statuses, fc.tuple(isolates, isolates, isolates)).chain(([letters, lists]) => {
    const versions = [...letters].map((status, nth) => ({
      hour: nth + 2,
      status,
      isolates: lists[nth],
    }))
    const messages = versions.flatMap((each) => cultureMessages(layout, each))
    const arrivals = fc
      .subarray(messages)
      .map((resent) => [...messages, ...resent])
      .chain((all) => fc.shuffledSubarray(all, { minLength: all.length }))
    return fc.record({ versions: fc.constant(versions), arrivals })
  })

for (const layout of LAYOUTS)
  t.test(`${layout}: no susceptibility passes to another organism (seed ${SEED})`, async (t) => {
    const faults: string[] = []
    for (const { versions, arrivals } of await fc.sample(historyIn(layout), {
      seed: SEED,
      numRuns: RUNS,
    })) {
      const chart = new MemoryChart()
      const report = (fault: string): number =>
        faults.push(
          `${fault} in ${JSON.stringify(versions)}, sent as ${arrivals.map((each) => [...new Set(arrivals)].sort().indexOf(each))}`,
        )
      function checkOwners(): void {
        for (const { json, display, organism, line } of susceptibilities(chart)) {
          const owner = json.valueString.replace('S for ', '')
          const named = [organism, display].filter((each) => /^E[ns]/.test(each))
          if (named.some((each) => each !== owner)) report(`${line} is of ${owner}`)
          if (json.note[0].text !== `For ${owner}`) report(`${line} has another's note`)
        }
      }
      for (const message of arrivals) {
        await chart.send(message)
        // A message that names no organism can be judged only once the organism's own have arrived.
        if (layout !== 'child message') checkOwners()
      }
      checkOwners()
      const lines = linesOf(chart)
      const newest = versions.at(-1).isolates
      // After two organisms in a row, the position tells nothing.
      const told = newest.filter(
        (_, nth) => layout !== 'position' || newest[nth - 1]?.drugs.length !== 0,
      )
      for (const { organism, drugs } of told)
        for (const drug of drugs)
          if (!lines.includes(`${organism}: ${drug}`)) report(`${organism}: ${drug} is lost`)
      const count = chart.records.size
      await chart.send(...arrivals)
      checkOwners()
      // Without OBX-4, the organisms of an outdated version may no longer find their own records.
      if (layout === 'position') continue
      if (chart.records.size !== count) report('a resend makes a record')
      if (linesOf(chart).join() !== lines.join()) report('a resend changes the results')
    }
    t.same(faults.slice(0, 3), [])
  })

const version = (
  layout: Layout,
  hour: number,
  status: string,
  organism: string,
  ...drugs: string[]
) => cultureMessages(layout, { hour, status, isolates: [{ organism, drugs }] })

t.test(
  'susceptibilities stay if only the count or the spelling of their organism changes',
  async (t) => {
    const cases = [
      [COLI, 'E. coli', true],
      [`>100,000 CFU/mL ${COLI}`, `50,000 CFU/mL ${COLI}`, true],
      [`Presumptive ${COLI}`, 'ESCHERICHIA COLI', true],
      [FAECALIS, FAECIUM, false],
      ['Staphylococcus species', 'Streptococcus species', false],
      ['Streptococcus group A', 'Streptococcus group B', false],
      [AUREUS, `${AUREUS} (MRSA)`, true],
      [AUREUS, `${AUREUS} isolated from 2 of 2 bottles`, true],
      ['S. aureus, see comment', `Methicillin resistant ${AUREUS}`, true],
      [`${AUREUS} (MSSA)`, `${AUREUS} (MRSA)`, false],
      [AUREUS, `Staphylococcus species, not ${AUREUS}`, false],
      [AUREUS, `${AUREUS} ruled out`, false],
      [FAECALIS, `${FAECALIS}/faecium`, false],
      [COLI, `${COLI} and ${FAECIUM}`, false],
      ['Gram negative rods', COLI, false],
      [COLI, 'No growth', false],
    ] as const
    for (const layout of LAYOUTS)
      for (const [before, after, stays] of cases) {
        const chart = await chartOf(
          ...version(layout, 2, 'F', before, 'Amikacin'),
          ...version(layout, 3, 'C', after),
        )
        t.same(
          linesOf(chart),
          stays ? [`${after}: Amikacin`] : [],
          `${layout}: ${before} to ${after}`,
        )
      }
  },
)

t.test('a name that adds a resistance withdraws only what contradicts it', async (t) => {
  const first = version('same OBX-4', 2, 'F', AUREUS, 'Oxacillin', 'Vancomycin')
  const second = version('same OBX-4', 3, 'C', `${AUREUS} (MRSA)`)
  for (const messages of [
    [...first, ...second],
    [...second, ...first],
  ])
    t.same(linesOf(await chartOf(...messages, ...messages)), [`${AUREUS} (MRSA): Vancomycin`])
})

t.test('a withdrawn susceptibility names its own organism, and the rules warn', async (t) => {
  const chart = await chartOf(...version('same OBX-4', 2, 'F', FAECALIS, 'Amikacin'))
  const { warnings } = await chart.send(...version('same OBX-4', 3, 'C', FAECIUM))
  t.match(warnings.join(), /organism that has since been changed/)
  const [{ status, derivedFrom }] = chart.list('Observation').filter(isDrug)
  t.same([status, derivedFrom], ['entered-in-error', [{ display: FAECALIS }]])
})

t.test('a late message that dates the new name earlier gives a susceptibility back', async (t) => {
  const [named, child] = version('child message', 3, 'P', FAECIUM, 'Amikacin')
  const chart = await chartOf(
    ...version('child message', 2, 'P', FAECALIS),
    ...version('child message', 4, 'F', FAECIUM),
    child,
  )
  t.same(linesOf(chart), [])
  await chart.send(named)
  t.same(linesOf(chart), [`${FAECIUM}: Amikacin`])
})

t.test('lines without a verdict or an OBX-4 leave with their organism too', async (t) => {
  const culture = (hour, status, code, subId, organism, ...more) =>
    oru(
      hour,
      order(status, { 22: at(hour), 24: 'MB' }),
      result(organism, status, { 2: 'ST', 3: code, 4: subId }),
      ...more,
    )
  const cases = {
    'a bare MIC': ['ORG^Organism', '1', result('2', 'F', { 1: '2', 3: 'VAN^Vancomycin', 4: '1' })],
    'a drug as a value': [
      'ORG^Organism',
      '1',
      result('amikacin', 'F', { 1: '2', 3: 'ABX^Antibiotic', 4: '1.1' }),
    ],
    'a resistance': [
      'ORG^Organism',
      '1',
      result('negative', 'F', { 1: '2', 3: 'BL^Beta lactamase', 4: '1' }),
    ],
    'the culture names the organism': [
      'ORG^Urine culture',
      '',
      result('2', 'F', { 1: '2', 3: 'VAN', 8: 'S' }),
    ],
  }
  for (const [name, [code, subId, line]] of Object.entries(cases)) {
    const chart = await chartOf(culture(2, 'F', code, subId, FAECALIS, line))
    t.match(linesOf(chart), [FAECALIS], name)
    await chart.send(culture(3, 'C', code, subId, FAECIUM))
    t.same(linesOf(chart), [], name)
  }
})

t.test('a stored chart is put right by a reread, or by a resend', async (t) => {
  const first = version('same OBX-4', 2, 'F', FAECALIS, 'Amikacin', 'Vancomycin')
  const messages = [...first, ...version('same OBX-4', 3, 'C', FAECIUM, 'Vancomycin')]
  /** Release 0.5.0 made every susceptibility cite the organism's newest name. */
  async function releasedChart(): Promise<MemoryChart> {
    const chart = await chartOf(...messages)
    const { id } = validResults(chart).find((each) => !isDrug(each))
    const derivedFrom = [{ reference: `urn:uuid:${id}`, display: FAECIUM }]
    for (const each of chart.list('Observation')) {
      const {
        statusBefore = each.status,
        parent: _parent,
        formerNameMs: _ms,
        ...state
      } = stateOf(each)
      const form = { ...releasedForms(each).get('0.5.0'), status: statusBefore }
      chart.store([withState(isDrug(each) ? { ...form, derivedFrom } : form, state)])
    }
    return chart
  }
  const reread = await releasedChart()
  t.same(linesOf(reread), [`${FAECIUM}: Amikacin`, `${FAECIUM}: Vancomycin`])
  t.same(await rereadInMemory(reread), { changes: Array(3).fill('update Observation'), left: [] })
  t.same(await rereadInMemory(reread), { changes: [], left: [] })
  const resent = await releasedChart()
  await resent.send(...messages)
  for (const chart of [reread, resent]) {
    t.same(linesOf(chart), [`${FAECIUM}: Vancomycin`])
    t.equal(chart.list('Observation').length, 3)
  }
})
