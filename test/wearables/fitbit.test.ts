import { readFileSync } from 'node:fs'
import * as fc from 'fast-check'
import t from 'tap'
import { TimeZone } from '../../add-ons/devices/interop/times.ts'
import { CORPUS_ABSENT, corpusPath } from '../helpers/corpus.ts'
import { readWearable } from '../helpers/inputs/wearable-files.ts'

const corpus = corpusPath('wearables/made-up')
const steps = (...rows: string[]) => ['Activities', 'Date,Steps', ...rows].join('\n')

t.test('the sample gives its expected totals', { skip: !corpus && CORPUS_ABSENT }, async (t) => {
  const expected = JSON.parse(readFileSync(`${corpus}/expected.json`, 'utf8'))['fitbit-export.csv']
  const { report, values } = await readWearable(readFileSync(`${corpus}/fitbit-export.csv`))
  const totals = (name: string) => report.measures.find(({ measure }) => measure === name)
  t.has(totals('steps'), { count: expected.days, sum: expected.steps })
  t.has(totals('sleep-duration'), { count: expected.days, sum: expected.minutesAsleep })
  t.same(values('body-fat'), [], '0 is a gap')
  t.match(report.notes, [/read in kg/, /read in km/, /read as UTC/])
})

t.test('an export in US units, with food logs, over a change of the clocks', async (t) => {
  const { values, periods, unmapped, report } = await readWearable(
    `Body
Date,Weight,BMI,Fat
"03-09-2025","160","23.7","0"

Foods
Date,Calories In
"03-09-2025","1,900"

Activities
Date,Calories Burned,Steps,Distance
"03-09-2025","2,189","10,000","4.5"
"03-13-2025","2,000","N/A","0"

Sleep
Start Time,End Time,Minutes Asleep,Time in Bed
"03-08-2025 11:50PM","03-09-2025 12:15PM","600","685"

Food Log 20250309
Meal,Food,Calories
"","Oats","300"
`,
    { timeZone: 'America/New_York' },
  )
  t.same(
    [values('body-mass'), values('steps'), values('distance')],
    [[72.5747792], [10_000], [7242.048, 0]],
  )
  t.same(periods('steps'), ['2025-03-09T05:00 2025-03-10T04:00'])
  t.same(periods('sleep-duration'), ['2025-03-09T04:50 2025-03-09T16:15'])
  t.same(unmapped, [
    '2 rows of Foods: no measure',
    '2 rows of Food Log: no measure',
    '1 Fat: 0 means not measured',
  ])
  t.match(report.notes, [/month first/, /in lb/, /in mi/, /America\/New_York/])
})

t.test('ambiguous input stops with the line and an option that settles it', async (t) => {
  for (const [csv, message, options, value] of [
    ['Date,Steps\n03/04/2025,10', /--date-order/, { dateOrder: 'dmy' }, 10],
    ['Date,Weight\n2025-03-04,150', /--weight-unit/, { weightUnit: 'lb' }, 68.0388555],
    ['Date,Distance,Steps\n2025-03-04,5.7,10000', /--distance-unit/, { distanceUnit: 'km' }, 5700],
    ['Date,Distance (km)\n2025-03-04,"1,234"', /--decimal/, { decimal: 'comma' }, 1234],
  ] as const) {
    await t.rejects(readWearable(csv), {
      code: 'WEARABLE_AMBIGUOUS',
      message,
      details: { line: 2, option: Object.keys(options)[0] },
    })
    t.equal((await readWearable(csv, options)).points[0]!.value, value)
  }
})

t.test('damaged rows are refused, and a repeated row counts once', async (t) => {
  for (const row of [
    '2025-03-04,12,345',
    '2025-03-04',
    '2025-02-30,1',
    'soon,1',
    '2025-03-04,many',
    '2025-03-03,6',
  ]) {
    await t.rejects(
      readWearable(steps('2025-03-03,5', row)),
      { code: 'WEARABLE_INVALID', details: { line: 4 } },
      row,
    )
  }
  const { values, report } = await readWearable(
    steps('2025-03-03,5', 'A remark', '2025-03-03,5', '2025-03-04,1', 'Total,11'),
  )
  t.same([values('steps'), report.repeated], [[5, 1], 1])
  await t.rejects(readWearable('Id,Date,Steps\n1,2025-03-03,5\n2,2025-03-04,5'), {
    code: 'WEARABLE_SEVERAL_PEOPLE',
  })
  await t.rejects(readWearable(steps(), { timeZone: 'Mars/Olympus' }), {
    code: 'WEARABLE_TIME_ZONE',
  })
})

t.test('a damaged heading does not make a table vanish', async (t) => {
  for (const rows of [
    ['yyyy-mm-dd,count', '2025-03-03,5'],
    ['Start Time,Ende,Minutes Asleep,Time in Bed', '2025-03-03 1:00,2025-03-03 2:00,50,60'],
  ]) {
    await t.rejects(readWearable(steps(...rows)), {
      code: 'WEARABLE_INVALID',
      details: { line: 3 },
    })
  }
})

t.test('every locale gives the same points', async (t) => {
  const day = fc.tuple(fc.integer({ min: 0, max: 60_000 }), fc.integer({ min: 400, max: 1500 }))
  const locale = fc.constantFrom('en-US', 'en-GB', 'de-DE', 'fr-FR', 'de-CH', 'sv-SE', 'nl-NL')
  const property = fc.property(
    fc.array(day, { minLength: 1 }),
    locale,
    fc.constantFrom(',', ';', '\t'),
    async (days, name, separator) => {
      const dateOf = (at: number) => Date.UTC(2025, 0, 28 + at)
      const rows = days.map(([count, tenths], at) => [
        new Date(dateOf(at)).toLocaleDateString(name, { timeZone: 'UTC' }),
        count.toLocaleString(name),
        (tenths / 10).toLocaleString(name),
      ])
      const csv = [['Date', 'Steps', 'Weight'], ...rows]
        .map((row) => row.map((cell) => `"${cell}"`).join(separator))
        .join('\r\n')
      const { points } = await readWearable(csv, { weightUnit: 'kg' })
      t.same(
        points.map(({ startMs, value }) => [startMs, value]),
        days.flatMap(([count, tenths], at) => [
          [dateOf(at), count],
          [dateOf(at), tenths / 10],
        ]),
      )
    },
  )
  await fc.assert(property, { seed: 2, numRuns: 60 })
})

t.test('a local time gives an instant at which the clocks show it', async (t) => {
  for (const timeZone of [
    'Europe/Berlin',
    'America/Santiago',
    'Australia/Lord_Howe',
    'Asia/Kathmandu',
  ]) {
    const format = new Intl.DateTimeFormat('sv-SE', {
      timeZone,
      dateStyle: 'short',
      timeStyle: 'medium',
    })
    const shown = (ms: number) => Date.parse(`${format.format(ms).replace(' ', 'T')}Z`)
    const zone = new TimeZone(timeZone)
    const property = fc.property(fc.integer({ min: 0, max: 365 * 48 }), (halfHours) => {
      const local = shown(Date.UTC(2025, 0) + halfHours * 1_800_000)
      return shown(zone.instant(local)) === local
    })
    await t.resolves(fc.assert(property, { seed: 3, numRuns: 500 }), timeZone)
  }
  const berlin = new TimeZone('Europe/Berlin')
  t.equal(berlin.instant(Date.UTC(2025, 2, 30, 2, 30)), Date.UTC(2025, 2, 30, 1, 30), 'skipped')
  t.equal(berlin.instant(Date.UTC(2025, 9, 26, 2, 30)), Date.UTC(2025, 9, 26, 0, 30), 'twice')
})
