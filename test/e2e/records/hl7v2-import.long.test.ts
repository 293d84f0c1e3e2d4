// Goal: HL7 v2 files reach a real chart; a resend stores nothing, and a correction is a new version.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { getChartLog } from '../../../client/actions/get-chart-log.ts'
import { eraseRecords, getErasureStatus, listErasures } from '../../../client/index.ts'
import { appendEntries, changeChart } from '../../../institution/writes/chart-writes.ts'
import { withImportPlan } from '../../../institution/ingest/fhir-import-plan.ts'
import { importFhir } from '../../../institution/ingest/fhir-import.ts'
import { resourceEntry, taggerOf } from '../../../institution/charts/resource-entry.ts'
import { readBundle } from '../../../interop/fhir/bundle.ts'
import { createLabeller } from '../../../interop/labels/labeller.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { historyOf } from '../../../primitives/calls/charts/chart-log.ts'
import { idInChart, LABEL_KINDS } from '../../../primitives/calls/charts/pack-labels.ts'
import { poll } from '../../../primitives/async/retry.ts'
import { convert, message, obr, obx } from '../../helpers/inputs/hl7v2.ts'
import { startSearchScene } from '../../helpers/scenes/search-scene.ts'
import { hurryTasks } from '../../helpers/time/short-waits.ts'

t.test('results are stored, corrected and never rolled back', async (t) => {
  hurryTasks(t, /^stored records could not be linked/, /^erasures/, /could not be watched/)
  const { directory, enrol, importFile, hospitals } = await startSearchScene(t, { members: 1 })
  const patient = await enrol(1, 'patient')
  const put = (text) => {
    writeFileSync(join(directory, 'feed.hl7'), text)
    return importFile(patient, join(directory, 'feed.hl7'))
  }
  const recordOf = (stored, type) => stored.find(({ resourceType }) => resourceType === type).record
  const result = message('ORU^R01', obr(), obx('NM', '5.10'))
  const first = await put(result)
  t.same(
    first.map(({ confidentiality }) => confidentiality),
    ['N', 'N', 'N', 'N'],
  )
  t.same(await put(result), [])
  const later = (text) => text.replace('20240301120000', '20240302120000')
  const second = await put(later(message('ORU^R01', obr('C'), obx('NM', '6.10', { 11: 'C' }))))
  t.notOk(
    second.some(({ resourceType }) => resourceType === 'Patient'),
    'she is unchanged',
  )
  for (const type of ['Observation', 'DiagnosticReport']) {
    t.equal(recordOf(second, type), recordOf(first, type), type)
  }
  t.not(recordOf(second, 'DocumentReference'), recordOf(first, 'DocumentReference'))
  t.same(await put(result), [])
  const renumbered = later(message('ADT^A47', 'MRG|B-100^^^&2.16.840.1.113883.19.5&ISO')).replace(
    'B-100',
    'B-7',
  )
  writeFileSync(join(directory, 'feed.hl7'), renumbered)
  const subjects = []
  const options = {
    source: { system: 'urn:test', value: 'ehr' },
    onStored: (subject) => subjects.push(toHex(subject)),
  }
  await withImportPlan([join(directory, 'feed.hl7')], { labeller: createLabeller() }, (plan) =>
    importFhir(hospitals[0], plan, options),
  )
  t.same(subjects, [toHex(patient.id), toHex(patient.id)], 'the old identifier finds the account')
  const stranger = result.replace('B-100', 'B-200').replace('Aldous^Nora', 'Torvik^Emil')
  await t.rejects(put(stranger), { code: 'PATIENT_MISMATCH' })

  await t.test('an erasure is complete only when the messages are destroyed too', async (t) => {
    const records = [fromHex(recordOf(first, 'Observation'))]
    const { erasures } = await eraseRecords(patient.client, records)
    t.ok((await getErasureStatus(patient.client, erasures[0].id, { waitMs: 60_000 })).complete)
    const { chart } = await getChartLog(patient.client, patient.id)
    const entryOf = (stored, type) => historyOf(chart, fromHex(recordOf(stored, type))).at(-1)
    for (const stored of [first, second]) {
      const { state, pack, slot } = entryOf(stored, 'DocumentReference')
      const kept = await hospitals[0].door.packNotes(pack.pack)
      t.same([state, kept.some((each) => each.slot === slot)], ['erased', false])
    }
    t.equal(entryOf(first, 'DiagnosticReport').state, 'live')
  })

  await t.test('a message that an earlier release stores again is linked and erased', async (t) => {
    const resource = readBundle(Buffer.from(convert(result).text)).at(-1)
    const entry = resourceEntry(resource, { tagOf: taggerOf(patient.tags), resolve: () => {} })
    const record = idInChart(patient.id, new Uint8Array(16).fill(7))
    const entries = [{ ...entry, record, version: 1 }]
    await changeChart(hospitals[0], patient.id, (chart) =>
      appendEntries(hospitals[0], chart, { kinds: LABEL_KINDS, entries, onStored: () => {} }),
    )
    const until = ({ length }) => length > 2
    const erasures = await poll(() => listErasures(patient.client), {
      until,
      pauseMs: 200,
      attempts: 300,
    })
    t.same(erasures.at(-1).records.map(toHex), [toHex(record)])
  })
})
