import { appendFileSync, truncateSync, writeFileSync } from 'node:fs'
import { strToU8, zipSync } from 'fflate'
import t from 'tap'
import { CommandLine } from '../helpers/command-lines.ts'
import { nora } from '../helpers/inputs/fhir-files.ts'
import { appleExport, appleRecord, dataPoint } from '../helpers/inputs/wearable-files.ts'

const heart_rate = { value: 60, unit: 'beats/min' }
const effective_time_frame = { date_time: '2025-03-03T08:00:00Z' }
const data = {
  'export.xml': appleExport(appleRecord('StepCount', 12, 'count')),
  'fitbit.csv': 'Activities\nDate,Steps\n2025-03-03,"12,345"\n',
  'point.json': JSON.stringify(
    dataPoint('omh:heart-rate:2.0', { heart_rate, effective_time_frame }),
  ),
  'the-patient.json': JSON.stringify(nora()),
}
const folder = t.testdir({ data })
const stele = new CommandLine(folder)
t.teardown(() => stele.stop())

t.test('device check previews a folder as JSON, and a file as text', async (t) => {
  const json = await stele.run('device', 'check', 'data', '--json', '--time-zone', 'Asia/Tokyo')
  t.match(JSON.parse(json.stdout), {
    files: [
      { format: 'apple-health', measures: [{ sum: 12 }] },
      { format: 'fitbit', measures: [{ sum: 12_345, startMs: Date.UTC(2025, 2, 2, 15) }] },
      { format: 'open-mhealth', measures: [{ loinc: '8867-4', sum: 60 }] },
    ],
    skipped: ['data/the-patient.json'],
  })
  t.match(await stele.run('device', 'check', 'data/fitbit.csv'), {
    code: 0,
    stdout: /total 12345 steps[^]*read as UTC/,
  })
  t.match(await stele.run('device', 'check', 'data/the-patient.json'), {
    code: 1,
    stderr: /stele record check/,
  })
})

t.test('device check reads an archive in place, also beyond 4 GiB', async (t) => {
  const zip = zipSync({ 'a/export.xml': strToU8(data['export.xml']) })
  writeFileSync(`${folder}/export.zip`, zip)
  t.match(await stele.run('device', 'check', 'export.zip'), { code: 0, stdout: /total 12 steps/ })
  // The file is sparse, and takes no space. Only the archive at its end has a directory.
  writeFileSync(`${folder}/large.zip`, zip.subarray(0, 4))
  truncateSync(`${folder}/large.zip`, 2 ** 32 + 100)
  appendFileSync(`${folder}/large.zip`, zip)
  t.match(await stele.run('device', 'check', 'large.zip'), { code: 0, stdout: /total 12 steps/ })
})

t.test('record check points to stele device, and skips such files in a folder', async (t) => {
  for (const name of ['export.xml', 'fitbit.csv', 'point.json']) {
    t.match(await stele.run('record', 'check', `data/${name}`), { code: 1, stderr: /stele device/ })
  }
  t.equal((await stele.run('record', 'check', 'data')).code, 0)
})
