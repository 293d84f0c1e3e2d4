// Compares the summary of the records that each account's keeper chooses with that of all records.
import type { Entry } from '../../clinical/links.ts'
import { chooseEvidence } from '../../clinical/evidence/evidence.ts'
import { traceOf } from '../../clinical/evidence/trace.ts'
import { ipsOf } from '../../clinical/summary/ips.ts'
import { summarize } from '../../clinical/summary/summarize.ts'
import { MemoryChart } from './worlds/memory-chart.ts'

/** Lists the current lines without their history, the conflicts, and the IPS without its random ids. */
function shownOf(entries: readonly Entry[], nowMs: number): string[] {
  const { past: _, conflicts, ...lists } = summarize(entries, { nowMs })
  const ips = ipsOf(entries, { nowMs })
  const prefix = ips['identifier'].value.slice(0, -6).replace('urn:uuid:', '')
  return [
    ...Object.entries(lists).flatMap(([name, lines]) =>
      [lines].flat().map((line) => `${name} ${JSON.stringify({ ...line, records: undefined })}`),
    ),
    ...conflicts.map((each) => JSON.stringify(each)),
    ...ips['entry'].map((each) => JSON.stringify(each).replaceAll(prefix, '')),
  ]
}

/** Chooses as a keeper does: from stored traces, and with only the records that it asked to open. */
export function chooseAmong(entries: readonly Entry[], nowMs: number) {
  const traced = entries.map((entry) => ({
    entry,
    trace: JSON.parse(JSON.stringify(traceOf(entry))),
  }))
  const opened = new Map()
  const steps = chooseEvidence(traced, (each) => opened.get(each), { nowMs })
  for (;;) {
    const { done, value } = steps.next()
    if (done) return { ...value, entries: value.records.map(({ entry }) => entry) }
    for (const each of value ?? []) opened.set(each, each.entry)
  }
}

/** Lets each account choose alone. `difference` is the first thing that the reader sees otherwise. */
export function compareChoice(entries: readonly Entry[], nowMs: number, readerMs = nowMs) {
  const accounts = Map.groupBy(entries, ({ account, source }) => account ?? source)
  const choices = [...accounts.values()].map((own) => chooseAmong(own, nowMs))
  const chosen = choices.flatMap((each) => each.entries)
  const [whole, short] = [entries, chosen].map((each) => shownOf(each, readerMs))
  const at = [...whole, undefined].findIndex((line, i) => line !== short[i])
  return {
    chosen: chosen.length,
    opened: choices.flatMap(({ opened }) => opened).length,
    widened: choices.filter(({ widened }) => widened.length > 0).length,
    difference: at < 0 ? undefined : { whole: whole[at], short: short[at] },
  }
}

export const entriesOf = (resources, source = 'City', account = source): Entry[] =>
  resources.map((json) => ({ json, source, account, record: `${account}/${json.id}` }))

const TESTS =
  `2951-2^Sodium,2823-3^Potassium,2075-0^Chloride,1963-8^Bicarbonate,3094-0^Urea nitrogen,2160-0^Creatinine,2345-7^Glucose,17861-6^Calcium`.split(
    ',',
  )
const DRUGS = [
  '313782^Acetaminophen 325 MG Oral Tablet',
  '310429^Furosemide 20 MG Oral Tablet',
  '314076^Lisinopril 10 MG Oral Tablet',
  '617311^Atorvastatin 40 MG Oral Tablet',
]
/** One stay: admission, orders, laboratory panels, doses, a transfer and the end. */
const STAY = 'AOLDLODLDLODLDOLDLDLTOLDLDLODLDLODLDLDLE'

/** The time of a ward's message. They come three hours apart. */
export const wardMs = (n: number): number => Date.UTC(2016, 0, 1, 3 * n)

function wardMessage(n: number): string {
  const step = n % STAY.length
  const first = n - step
  const at = (k) => `${new Date(wardMs(k)).toISOString().replace(/\D/g, '').slice(0, 14)}+0000`
  const visit = (end = '') =>
    `PV1|1|I|W4^${step < 20 ? 1 : 2}^A${'|'.repeat(16)}V${first}^^^CITY^VN${'|'.repeat(25)}${at(first)}|${end}`
  const message = (sender, type, ...rest) =>
    [
      `MSH|^~\\&|${sender}|WARD|STELE|HUB|${at(n)}||${type}|M${n}|P|2.5.1`,
      'PID|1||77^^^&2.999.4711&ISO^MR||Vale^Noemi||19610614|F',
      ...rest,
    ].join('\r')
  const order = first + STAY.lastIndexOf('O', step)
  const drug = `${DRUGS[order % 4]}^RXNORM`
  const route = 'RXR|PO^Oral^HL70162'
  switch (STAY[step]) {
    case 'A':
      return message('REG', 'ADT^A01', visit(), 'AL1|1|DA|7980^Penicillin G^RXNORM|SV|Hives')
    case 'T':
      return message('REG', 'ADT^A02', visit())
    case 'E':
      return message('REG', 'ADT^A03', visit(at(n)))
    case 'O':
      return message(
        'PHARM',
        'RDE^O11',
        visit(),
        `ORC|NW|M${n}^CITY|||||||${at(n)}`,
        `RXE||${drug}|1||{tbl}^tablet^UCUM`,
        `TQ1|1||BID||||${at(n)}|${at(n + 8)}`,
        route,
      )
    case 'D':
      return message(
        'PHARM',
        'RAS^O17',
        visit(),
        `ORC|RE|M${order}^CITY`,
        `RXA|0|${step}|${at(n)}|${at(n)}|${drug}|1|{tbl}^tablet^UCUM${'|'.repeat(13)}CP`,
        route,
      )
    default: {
      const panel = step % 2 ? '51990-0^Basic metabolic panel' : '24326-1^Electrolytes'
      const results = TESTS.slice(0, step % 2 ? 8 : 4).map(
        (test, i) => `OBX|${i + 1}|NM|${test}^LN||${(n % 37) + i}.1|mmol/L|3-40|N|||F`,
      )
      return message(
        'LAB',
        'ORU^R01',
        visit(),
        `OBR|1||M${n}^LAB|${panel}^LN|||${at(n)}${'|'.repeat(15)}${at(n)}|||F`,
        ...results,
      )
    }
  }
}

/** The resources of a ward's feed, in which each stay has the same tests and drugs. */
export async function wardResources(messages: number) {
  const resources = new Map()
  // Each stay gets a chart of its own, because a chart in memory is searched record by record.
  for (let first = 0; first < messages; first += STAY.length) {
    const chart = new MemoryChart()
    chart.store(
      [...resources.values()].filter((each) => /^(?:Patient|Allergy)/.test(each.resourceType)),
    )
    for (let n = first; n < Math.min(messages, first + STAY.length); n++)
      await chart.send(wardMessage(n))
    for (const [name, { text }] of chart.records) resources.set(name, JSON.parse(text))
  }
  return [...resources.values()]
}
