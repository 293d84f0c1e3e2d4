// Goal: PID-19 is never a visit's number, and no reader gets the digest that release 0.5.0 made of it.
import t from 'tap'
import { withoutVisitOfDeath } from '../../client/charts/death-stamp.ts'
import { servedOf } from '../../gateway/fhir/read/served.ts'
import { readStamps, writeStamps } from '../../interop/updates/patient-stamps.ts'
import { digestOf } from '../../interop/updates/state.ts'
import { at } from '../helpers/inputs/feed-messages.ts'
import { msh, segment } from '../helpers/inputs/hl7v2.ts'
import { MemoryChart } from '../helpers/worlds/memory-chart.ts'

const SSN = '123-45-6789'
const pid = (more = {}) => segment('PID', { 3: 'B-100', 5: 'Aldous^Nora', 19: SSN, ...more })
const pv1 = (visit) => (visit === undefined ? [] : [segment('PV1', { 2: 'I', 19: visit })])
const death = (visit?) => [msh('ADT^A03', at(1)), pid({ 30: 'Y' }), ...pv1(visit)].join('\r')
const undo = (visit?) => [msh('ADT^A13', at(2)), pid(), ...pv1(visit)].join('\r')
const isDead = (chart) => chart.list('Patient')[0].deceasedBoolean === true

async function chartOf(...messages) {
  const chart = new MemoryChart()
  await chart.send(...messages)
  return chart
}

/** A chart whose Patient has this visit in the stamp of her death, as release 0.5.0 wrote it. */
async function releasedChart(visit) {
  const chart = await chartOf(death())
  const [patient] = chart.list('Patient')
  const stamps = readStamps(patient)
  stamps.set('deceased', { ...stamps.get('deceased'), visit: digestOf(visit) })
  chart.store([{ ...patient, meta: { ...patient.meta, extension: writeStamps(stamps) } }])
  return chart
}

t.test('an A13 takes back a death whose discharge named no visit', async (t) => {
  t.notMatch(JSON.stringify((await chartOf(death())).list('Patient')), digestOf(SSN))
  for (const [discharged, readmitted, staysDead] of [
    [undefined, 'V1', false],
    [undefined, undefined, false],
    ['', 'V1', false],
    ['V1', 'V1', false],
    ['V1', 'V2', true],
  ])
    t.equal(isDead(await chartOf(death(discharged), undo(readmitted))), staysDead)
})

t.test('that holds for a death that release 0.5.0 stored', async (t) => {
  for (const visit of [SSN, '', 'V1', 'V2']) {
    const chart = await releasedChart(visit)
    await chart.send(undo('V1'))
    t.equal(isDead(chart), visit === 'V2', `stored with "${visit}"`)
  }
})

t.test('the digest is not served, and nothing else changes', async (t) => {
  const [patient] = (await releasedChart(SSN)).list('Patient')
  const bytes = Buffer.from(JSON.stringify(patient))
  t.match(bytes.toString(), digestOf(SSN))
  const descriptor = { resourceType: 'Patient' }
  const { json } = servedOf({ subject: Uint8Array.of(1), descriptor, bytes }, 0)
  t.notMatch(JSON.stringify(json), digestOf(SSN))
  const read = Buffer.from(withoutVisitOfDeath(bytes)).toString()
  t.equal(read, bytes.toString().replace(new RegExp(` +${digestOf(SSN)}`), ''))
})
