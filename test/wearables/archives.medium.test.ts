// Apple's export.zip and Fitbit's archive, in Node and with only the globals of a browser.
import { createContext, runInContext } from 'node:vm'
import { gzipSync } from 'node:zlib'
import { build } from 'esbuild'
import { strToU8, zipSync } from 'fflate'
import t from 'tap'
import { reportWearableFile } from '../../add-ons/devices/interop/read.ts'
import { appleExport, appleRecord, readWearable } from '../helpers/inputs/wearable-files.ts'

const zip = (files: Record<string, unknown>, level: 0 | 6 = 6) => {
  const bytesOf = (content: unknown) =>
    strToU8(typeof content === 'string' ? content : JSON.stringify(content))
  const entries = Object.entries(files).map(([path, content]) => [path, bytesOf(content)])
  return Buffer.from(zipSync(Object.fromEntries(entries), { level }))
}

const STEPS = appleExport(appleRecord('StepCount', 512, 'count'))
const APPLE = {
  'apple_health_export/export_cda.xml': `<ClinicalDocument>${' '.repeat(2e6)}</ClinicalDocument>`,
  'apple_health_export/导出.xml': STEPS,
  'apple_health_export/electrocardiograms/ecg.csv': 'Name,Ana',
  '__MACOSX/apple_health_export/._export.xml': STEPS,
}
const DATA = 'Takeout/Fitbit/Global Export Data'
const minute = (dateTime: string, value: unknown) => ({ dateTime, value })
const FITBIT = {
  'Takeout/Fitbit/Your Profile/Profile.csv': 'full_name,timezone\n"Ruiz, Ana",America/Chicago\n',
  [`${DATA}/steps-2026-02-03.json`]: [minute('03/04/26 05:59:00', '7')],
  [`${DATA}/steps-2026-03-04.json`]: [
    minute('03/04/26 05:59:00', '7'),
    minute('03/04/26 06:00:00', '20'),
    minute('03/04/26 18:00:00', '100'),
  ],
  [`${DATA}/distance-2026-03-04.json`]: [minute('03/04/26 18:00:00', '7250')],
  [`${DATA}/calories-2026-03-04.json`]: [minute('03/04/26 00:00:00', '1.25')],
  [`${DATA}/heart_rate-2026-03-04.json`]: [minute('03/04/26 18:00:05', { bpm: 71 })],
  [`${DATA}/resting_heart_rate-2026-03-04.json`]: [
    minute('03/04/26 00:00:00', { value: 58.5 }),
    minute('03/05/26 00:00:00', { date: null, value: 0 }),
  ],
  [`${DATA}/sleep-2026-03-04.json`]: [
    {
      startTime: '2026-03-04T23:00:00.000',
      endTime: '2026-03-05T07:00:00.000',
      minutesAsleep: 420,
      timeInBed: 480,
    },
  ],
  [`${DATA}/weight-2026-03-04.json`]: [{ weight: 150, bmi: 23.5, date: '03/04/26' }],
  [`${DATA}/altitude-2026-03-04.json`]: [],
}

t.test("Apple's export is found by its content, and its progress is reported", async (t) => {
  const progress: unknown[] = []
  const onProgress = (each: unknown) => progress.push(each)
  const report = await reportWearableFile(new File([zip(APPLE)], 'export.zip'), { onProgress })
  t.has(report, { file: 'export.zip', format: 'apple-health', measures: [{ sum: 512 }] })
  t.strictSame(progress, [{ readBytes: STEPS.length, totalBytes: STEPS.length }])
  t.equal((await reportWearableFile(new Blob([zip(APPLE)]).stream())).points, 1)
  const stop = () => {
    throw new RangeError('cancelled')
  }
  await t.rejects(reportWearableFile(new Blob([zip(APPLE)]), { onProgress: stop }), RangeError)
})

t.test("Fitbit's minutes become the days of the profile's zone", async (t) => {
  const { values, periods, unmapped, report } = await readWearable(zip(FITBIT))
  t.strictSame(
    Object.fromEntries(report.measures.map(({ measure }) => [measure, values(measure)])),
    {
      'heart-rate': [71],
      'resting-heart-rate': [58.5],
      'body-mass': [68.0388555],
      'body-mass-index': [23.5],
      steps: [7, 120],
      distance: [72.5],
      energy: [1.25],
      'sleep-duration': [420],
      'time-in-bed': [480],
    },
  )
  const day = '2026-03-04T06:00 2026-03-05T06:00'
  t.strictSame([periods('steps')[1], periods('energy')[0]], [day, day])
  t.strictSame(periods('heart-rate'), ['2026-03-04T18:00 2026-03-04T18:00'])
  t.strictSame(periods('sleep-duration'), ['2026-03-05T05:00 2026-03-05T13:00'])
  t.ok(unmapped.includes('1 files altitude: not read'))
  t.strictSame((await readWearable(zip(FITBIT), { timeZone: 'UTC' })).values('steps'), [127])
  const abroad = await readWearable(zip(FITBIT), { localTimeZone: 'UTC' })
  t.strictSame(abroad.values('steps'), [7, 120], "the profile's zone goes before the browser's")
})

/** The archive, with another unpacked size in each header. */
function withSizes(archive: Buffer, size: number): Buffer {
  for (const [signature, offset] of [
    ['PK\x01\x02', 24],
    ['PK\x03\x04', 22],
  ] as const) {
    for (let at = archive.indexOf(signature); at >= 0; at = archive.indexOf(signature, at + 1))
      archive.writeUInt32LE(size, at + offset)
  }
  return archive
}

t.test('an archive that is too large, damaged or foreign is refused', async (t) => {
  const five = Object.fromEntries([1, 2, 3, 4, 5].map((name) => [`${name}.xml`, STEPS]))
  const altered = zip({ 'export.xml': STEPS }, 0)
  altered.write('9', altered.indexOf('"512"') + 1)
  const badTime = { 'steps-2026-03-04.json': [minute('yesterday', '1')] }
  for (const [content, expected] of [
    [withSizes(zip(five), 0xf000_0000), { code: 'WEARABLE_TOO_LARGE', message: /16 GiB/ }],
    [altered, { code: 'WEARABLE_INVALID', message: /damaged/ }],
    [zip(APPLE).subarray(0, -30), { code: 'WEARABLE_INVALID', message: /cut short/ }],
    [zip(five), { code: 'WEARABLE_FORMAT', message: /several exports/ }],
    [zip({ 'xl/workbook.xml': '<workbook/>' }), { code: 'WEARABLE_FORMAT', message: /as CSV/ }],
    [zip(badTime), { code: 'WEARABLE_INVALID', details: { entry: 'steps-2026-03-04.json' } }],
    [JSON.stringify([minute('', 1)]), { code: 'WEARABLE_FORMAT', message: /give the ZIP/ }],
  ] as const)
    await t.rejects(readWearable(content), expected)
})

t.test('a file that outgrows its stated size is stopped there', async (t) => {
  const lying = withSizes(zip({ 'export.xml': appleExport('<Me/>'.repeat(1e6)) }), 300_000)
  let readBytes = 0
  const onProgress = (progress: { readBytes: number }) => (readBytes = progress.readBytes)
  await t.rejects(readWearable(lying, { onProgress }), { code: 'WEARABLE_INVALID' })
  t.ok(readBytes <= 300_000)
})

t.test('the readers need only what a browser has', async (t) => {
  const { outputFiles } = await build({
    entryPoints: [`${import.meta.dirname}/../../add-ons/devices/interop/read.ts`],
    bundle: true,
    write: false,
    platform: 'browser',
    globalName: 'readers',
    logLevel: 'silent',
  })
  const names = `Blob File ReadableStream WritableStream TransformStream DecompressionStream Response
    TextDecoder TextEncoder AbortController setTimeout clearTimeout Uint8Array ArrayBuffer TypeError`
  const page = createContext(
    Object.fromEntries(names.split(/\s+/).map((name) => [name, Reflect.get(globalThis, name)])),
  )
  runInContext('var self = globalThis', page)
  runInContext(outputFiles[0]!.text, page)
  const sensor = 'Gerät;Nr.;Zeit;Typ;Verlauf mmol/L\nFreeStyle Libre;1;19.12.2026 08:00;0;5,4\n'
  for (const content of [zip(APPLE), zip(FITBIT), gzipSync(STEPS), Buffer.from(sensor, 'latin1')]) {
    const file = new Blob([content])
    const report = await page['readers'].reportWearableFile(file)
    t.ok(report.points > 0)
    t.equal(JSON.stringify(report), JSON.stringify(await reportWearableFile(file)))
  }
})
