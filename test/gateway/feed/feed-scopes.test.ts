// A sender whose scopes were enough for release 0.3.0 is not refused, and gains no right.
import { readFileSync } from 'node:fs'
import * as fc from 'fast-check'
import t from 'tap'
import { Scopes } from '../../../gateway/auth/scopes.ts'
import { findTypeWithoutCreateScope } from '../../../gateway/feed/rights.ts'
import { splitMessages } from '../../../interop/hl7v2/split.ts'
import { applyUpdate } from '../../../interop/updates/apply.ts'
import { MemoryChart } from '../../helpers/worlds/memory-chart.ts'
import { rereadInMemory, resourcesIn } from '../../helpers/worlds/reread.ts'
import { NARROW, partsWith, WIDE } from '../../helpers/inputs/scoped-parts.ts'

async function outcomeOf(name, scope) {
  const file = readFileSync(new URL(`../../cases/crossing/${name}.hl7`, import.meta.url))
  const scopes = new Scopes(scope)
  const parts = await partsWith(scope, splitMessages(file).at(-1).bytes)
  if (findTypeWithoutCreateScope(scopes, parts)) return 'refused'
  return parts[0].isCharted ? 'charted' : 'document'
}

t.test('appointments and problems are charted only with their scopes', async (t) => {
  for (const name of ['appointment', 'problem-list']) {
    t.equal(await outcomeOf(name, NARROW), 'document')
    t.equal(await outcomeOf(name, WIDE), 'charted')
    t.equal(await outcomeOf(name, 'system/Patient.c'), 'refused')
  }
  t.equal(
    await outcomeOf('unit-caret', NARROW),
    'refused',
    'a result never becomes a mere document',
  )
})

t.test('a dose that also stops its order needs no new scope', async (t) => {
  const message = [
    'MSH|^~\\&|MAR|CITY|||202403010900||RAS^O17|1|P|2.5',
    'PID|1||7^^^CITY^MR||Silva^Ana||19840602|F',
    'ORC|DC|900',
    'RXA|0|1|202403010800||11289^Warfarin^RXNORM|5|mg',
  ].join('\r')
  const scope = 'system/Patient.c system/DocumentReference.c system/MedicationAdministration.c'
  const parts = await partsWith(scope, message)
  t.equal(findTypeWithoutCreateScope(new Scopes(scope), parts), undefined)
  t.match(parts[0].warnings.join(), /needs the scope MedicationRequest\.c/)
  const [wide] = await partsWith(WIDE, message)
  t.match(String(wide.bundle), '"status":"stopped"')
})

const BODIES = [
  ['PPR^PC1', 'PRB|AD|2024|M10^Gout^I10|P1'],
  ['PPR^PC3', 'PRB|DE|2024|M10^Gout^I10|P1'],
  ['PPR^PC1', 'PRB|AD|2024|J45^Asthma^I10|P2'],
  ['SIU^S12', 'SCH|A1||||||||||^^30^202403200900'],
  ['SIU^S15', 'SCH|A1||||||||||^^30^202403200900'],
]
const MESSAGES = BODIES.map(([type, body], i) =>
  [
    `MSH|^~\\&|CLINIC|CITY|||2024030${i + 1}0900||${type}|${i}|P|2.5`,
    'PID|1||7^^^CITY^MR||Silva^Ana||19840602|F',
    body,
  ].join('\r'),
)

async function chartAfter(deliveries) {
  const chart = new MemoryChart()
  for (const [message, scope] of deliveries) {
    const [part] = await partsWith(scope, message)
    chart.store((await applyUpdate(part, chart)).resources)
  }
  return chart
}

/** The problems and appointments, and the originals that close with them. */
const chartedIn = (chart) =>
  resourcesIn(chart)
    .filter((each) => /Condition|Appointment/.test(each.resourceType) || each.context?.related)
    .sort((a, b) => a.id.localeCompare(b.id))

t.test('narrow scopes change no record or link, by a resend or by a rereading', async (t) => {
  const delivery = fc.tuple(fc.constantFrom(...MESSAGES), fc.constantFrom(NARROW, WIDE))
  const histories = await fc.sample(fc.array(delivery, { minLength: 2 }), { seed: 1, numRuns: 25 })
  for (const deliveries of histories) {
    const chart = await chartAfter(deliveries)
    const entitled = await chartAfter(deliveries.filter(([, scope]) => scope === WIDE))
    t.same(chartedIn(chart), chartedIn(entitled), 'as delivered')
    for (const each of [chart, entitled]) await rereadInMemory(each)
    t.same(chartedIn(chart), chartedIn(entitled), 'after a rereading')
  }
})
