// Goal: what repeats the content of a restricted record is restricted too, however it arrives.
import t from 'tap'
import { draftUpdate } from '../../institution/updates/drafts.ts'
import { planResources } from '../../institution/updates/plan-resources.ts'
import { withPredecessors } from '../../institution/updates/predecessors.ts'
import { nameOf } from '../../institution/updates/working-view.ts'
import { packLevel } from '../../interop/fhir/import/spread.ts'
import { convertMessage } from '../../interop/hl7v2/convert.ts'
import { createLabeller } from '../../interop/labels/labeller.ts'
import { releasedForms } from '../../interop/updates/identity-form.ts'
import { at, order, oru, result, sent } from '../helpers/inputs/feed-messages.ts'
import { convert, segment } from '../helpers/inputs/hl7v2.ts'
import { MemoryChart } from '../helpers/worlds/memory-chart.ts'
import { resourcesIn } from '../helpers/worlds/reread.ts'

const labeller = createLabeller()
const urnOf = ({ id }) => `urn:uuid:${id}`

/** Plans a message as the feed does, and returns its first resource of a type. */
function planned(type: string, message: string) {
  const { resources } = convert(message)
  const all = planResources(resources, urnOf, urnOf(resources[0]), labeller)
  return withPredecessors(all, resources).find(({ resourceType }) => resourceType === type)
}

const rxd = (drug: string) => `RXD|1|${drug}|${at(9)}|30|TAB`

t.test('a dispense and a dose cite their restricted order under any spelling', async (t) => {
  const drug = 'V^Valproate^L'
  const inherits = (ordered: string, cited: string): boolean[] => {
    const orc = segment('ORC', { 1: 'NW', 2: ordered, 28: 'R' })
    const request = planned('MedicationRequest', sent('RDE^O11', 8, orc, `RXE||${drug}|50||mg`))
    const names = [...request.leaves.map(({ name }) => name), ...request.alsoCitedAs]
    const rxa = segment('RXA', { 3: at(9), 5: drug, 6: '50', 7: 'mg' })
    return [
      planned('MedicationDispense', sent('RDS^O13', 9, `ORC|RE|${cited}`, rxd(drug))),
      planned('MedicationAdministration', sent('RAS^O17', 9, `ORC|RE|${cited}`, rxa)),
    ].map(({ cites, alsoCites }) => [...cites, ...alsoCites].some((each) => names.includes(each)))
  }
  for (const ordered of ['5001^EHR', '5001', '005001'])
    for (const cited of ['5001^EHR', '5001', '005001', '|5001'])
      t.same(inherits(ordered, cited), [true, true], `${ordered} as ${cited}`)
  t.same(inherits('5001', '5002'), [false, false])
})

t.test("a dispense under the pharmacy's own code has the level of the ordered drug", async (t) => {
  const levelOf = (ordered: string, dispensed: string) =>
    planned(
      'MedicationDispense',
      sent('RDS^O13', 9, 'ORC|RE|P1', `RXE||${ordered}|5||mg`, rxd(dispensed)),
    ).confidentiality
  for (const dispensed of ['00054457025^^NDC', 'X7^MTD 5MG TAB^L']) {
    t.equal(levelOf('M^Methadone^L', dispensed), 'V')
    t.equal(levelOf('W^Warfarin^L', dispensed), 'N')
  }
})

/** Shows a chart in memory to `draftUpdate`, with the level that `levelOf` gives each record. */
function viewOf(memory: MemoryChart, levelOf: (resource) => string) {
  const chart = {
    scope: {},
    stored: { log: { head: {}, chart: { entries: [] }, rows: [] }, byName: () => ({ packed: [] }) },
    rewindFor: () => false,
    isResend: async () => false,
    sameDocument: async () => undefined,
    levelUnder: () => 0,
    levelOf: (entry) => packLevel({ confidentiality: levelOf(entry), sensitivities: [] }),
  }
  const known = new Map(
    resourcesIn(memory).map((resource) => [
      nameOf(resource),
      { resource, chart, entry: resource, fullUrl: urnOf(resource) },
    ]),
  )
  const put = (each) => known.set(nameOf(each.resource), each)
  return Object.assign(memory, {
    charts: [chart],
    receivingChart: chart,
    known,
    put,
    prefetch() {},
  })
}

t.test('each part of a divided text keeps the level that staff gave the whole', async (t) => {
  const report = (hour: number, ...lines: string[][]) =>
    oru(
      hour,
      order('F', { 22: at(2), 24: 'SP' }),
      ...lines.map(([code, subId, words], index) =>
        result(words, 'F', { 1: `${index + 1}`, 2: 'TX', 3: code, 4: subId }),
      ),
    )
  const site = '22633-2^Site of origin^LN'
  const diagnosis = '22637-3^Final diagnosis^LN'
  const joined = new MemoryChart()
  await joined.send(report(2, [site, '1', 'Left~Right'], [diagnosis, '1', 'Benign.~Carcinoma.']))
  const chart = new MemoryChart()
  chart.store(resourcesIn(joined).map((each) => releasedForms(each).get('0.5.0') ?? each))
  const view = viewOf(chart, ({ valueString = '' }) => (/Carcinoma/.test(valueString) ? 'R' : 'N'))

  const again = report(
    3,
    [site, '1', 'Left'],
    [site, '2', 'Right'],
    [diagnosis, '1', 'Benign.'],
    [diagnosis, '2', 'Carcinoma.'],
  )
  const [conversion] = convertMessage(Buffer.from(again)).conversions
  const { changed } = await draftUpdate(conversion, view, labeller)
  const levels = changed
    .filter(({ resource }) => resource.resourceType === 'Observation')
    .map(({ resource, draft }) => `${resource.valueString} ${draft.confidentiality}`)
  t.same(levels.sort(), ['Benign. R', 'Carcinoma. R', 'Left N', 'Right N'])
})
