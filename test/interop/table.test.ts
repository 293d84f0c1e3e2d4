// The table reader gives the same values however a file was saved, and stops where it would have to guess.
import * as fc from 'fast-check'
import { strToU8, zipSync } from 'fflate'
import t from 'tap'
import { readTable } from '../../interop/table/reader.ts'
import { STYLE, workbook } from '../helpers/inputs/workbook.ts'

const SEEDED = { seed: 20_260_114, numRuns: 150 }

async function read(content, names, options = {}, request = {}) {
  const chunks = Array.isArray(content) ? content : [Buffer.from(content)]
  const columns = names.map((name) => ({ name, expect: 'generalised', ...request }))
  const table = await readTable(chunks, { columns }, options)
  const rows = Array.from({ length: table.reading.rows }, (_, row) =>
    table.columns.map(({ valueAt }) => valueAt(row)),
  )
  return { ...table.reading, count: table.reading.rows, values: rows }
}

/** Reads one column of a file with semicolons. */
async function column(name, cells, options = {}, request = {}) {
  const text = [`id;${name}`, ...cells.map((cell, at) => `r${at};${cell}`)].join('\n')
  const { values, columns } = await read(text, [name], options, request)
  return { ...columns[0], cells: values.flat() }
}

const ambiguous = (line, rule) => ({ code: 'TABLE_CELL_AMBIGUOUS', details: { line, rule } })
const invalid = (line) => ({ code: 'TABLE_CELL_INVALID', details: { line, rule: /--invalid/ } })

const NAMES = ['town', 'height', 'seen']
const ROWS = [
  ['Zürich', '171.5', '2023-03-14'],
  ['Besançon', '180.25', '2023-11-02'],
  ['St John’s', '166', '2024-02-29'],
]
const lines = (separator = ',') => [NAMES, ...ROWS].map((cells) => cells.join(separator))
const PLAIN = `${lines().join('\n')}\n`
const western = (text) => Buffer.from(text.replaceAll('’', '\x92'), 'latin1')

t.test('encodings, separators and the rows around a table change nothing', async (t) => {
  const [header, ...body] = lines()
  const files = {
    'UTF-8 with a mark': `\ufeff${PLAIN}`,
    'UTF-16LE with a mark': Buffer.from(`\ufeff${lines('\t').join('\r\n')}`, 'utf16le'),
    'UTF-16BE without': Buffer.from(PLAIN, 'utf16le').swap16(),
    'Windows-1252': western(PLAIN),
    'decomposed accents': PLAIN.normalize('NFD'),
    'bars and CR': lines('|').join('\r'),
    'sep=': `sep=:\r\n${lines(':').join('\r\n')}`,
    blanks: lines(' \u00a0; ').join('\u00a0\n').replace('St J', 'St\u00a0J'),
    'header case': PLAIN.replace(header, 'TOWN,Height ,Seen'),
    titles: `Clinic 2, spring; draft\nheight,all\n\n${PLAIN}`,
    'group names': `Place,Values,\n${PLAIN}`,
    units: [header, ',[cm],YYYY-MM-DD', ...body].join('\n'),
    dashes: [header, '----,------,----', ...body].join('\n'),
    'empty rows': [header, body[0], '  ', ',,', body[1], header, body[2], ',,'].join('\n'),
    'totals and notes': `${PLAIN}Total,517.75,\nMean,172.58,\n\nPrinted on ward 3\n(3 rows)\n`,
    'an index column': [`,${header}`, ...body.map((line, at) => `${at},${line}`)].join('\n'),
    'a separator after the header': [`${header},`, ...body].join('\n'),
    'a separator after each row': [header, ...body.map((line) => `${line},`)].join('\n'),
    'quoted decimal commas': PLAIN.replaceAll(/(\d+)\.(\d+)/g, '"$1,$2"'),
  }
  for (const [name, content] of Object.entries(files)) {
    t.strictSame((await read(content, NAMES)).values, ROWS, name)
  }
  t.strictSame((await read(body.join('\n'), NAMES, { columns: NAMES })).values, ROWS, 'no header')
  t.strictSame((await read(files['totals and notes'], NAMES)).skipped, [
    { kind: 'totals', count: 2, firstLine: 5 },
    { kind: 'empty', count: 1, firstLine: 7 },
    { kind: 'footer', count: 2, firstLine: 8 },
  ])
})

t.test('data that resembles a total or a unit stays data', async (t) => {
  const resections = 'extent,days\nTotal,4\nPartial,9\nTotal,7\n'
  t.equal((await read(resections, ['extent', 'days'])).count, 3)
  t.equal((await read('sex,ward\nm,g\nf,h\n', ['sex', 'ward'])).count, 2)
  t.strictSame((await read('height\n171,5\n180\n', ['height'])).values, [['171.5'], ['180']])
})

t.test('a damaged file is refused with its line', async (t) => {
  const refused = (content, code, details) => t.rejects(read(content, ['a']), { code, details })
  await refused('a,b,c\n1,x,\n2,Voss, Mara,\n', 'CSV_MALFORMED', { line: 3 })
  await refused('a,b,\n1,x\n2,Voss, Mara\n', 'CSV_MALFORMED', { line: 3 })
  await refused('a,b,c\n1,x,y\n2', 'CSV_MALFORMED', { line: 3 })
  await refused('a,b,a\n1,2,3\n', 'TABLE_HEADER', { column: 3 })
  await refused('\n,,\n', 'TABLE_EMPTY', {})
  await refused(Buffer.concat([western('a\né\n'), Buffer.from('é\n')]), 'CSV_NOT_TEXT', { line: 3 })
  await t.rejects(read('chart,b\n1,2\n', ['chart', 'Chart']), { message: /two names/ })
  const russian = Buffer.from([...Buffer.from('a\n'), 0xcc, 0xee, 0xf1, 0xea, 0xe2, 0xe0])
  await refused(russian, 'CSV_NOT_TEXT', { line: 2, rule: /--encoding/ })
  t.strictSame((await read(russian, ['a'], { encoding: 'windows-1251' })).values, [['Москва']])
})

t.test('the first accent decides the encoding, wherever a chunk ends', async (t) => {
  const text = `a,b\n${`x,${'y'.repeat(997)}\n`.repeat(70)}Noé Ré,y\n`
  for (const bytes of [Buffer.from(text), western(text)]) {
    for (let cut = bytes.length - 12; cut < bytes.length; cut++) {
      const { values } = await read([bytes.subarray(0, cut), bytes.subarray(cut)], ['a'])
      t.equal(values.at(-1)[0], 'Noé Ré')
    }
  }
})

t.test('any cells come back under any separator, line end and encoding', async () => {
  const cell = fc
    .string({ unit: fc.constantFrom(...'xyé,;|\t"\n '), maxLength: 6 })
    .map((text) => `q${text}q`)
  await fc.assert(
    fc.property(
      fc.array(fc.tuple(cell, cell), { minLength: 1, maxLength: 6 }),
      fc.constantFrom(',', ';', '\t', '|'),
      fc.constantFrom('\n', '\r\n', '\r'),
      fc.constantFrom('utf8', 'utf16le', 'latin1'),
      async (rows, separator, end, encoding) => {
        const quoted = rows.map((cells) => cells.map((each) => `"${each.replaceAll('"', '""')}"`))
        const text = [['one', 'two'], ...quoted].map((cells) => cells.join(separator)).join(end)
        const options = encoding === 'latin1' ? { encoding: 'windows-1252' } : {}
        const { values } = await read(Buffer.from(text, encoding), ['one', 'two'], options, {
          expect: 'text',
        })
        return JSON.stringify(values) === JSON.stringify(rows)
      },
    ),
    SEEDED,
  )
})

t.test('numbers get one spelling', async (t) => {
  for (const [cells, expected] of [
    [
      ['1.234,5', '2.500', '7'],
      ['1234.5', '2500', '7'],
    ],
    [
      ['1,234.5', '2,500', "3'000"],
      ['1234.5', '2500', '3000'],
    ],
    [
      ['1\u202f234,5', '−0,5', '+2'],
      ['1234.5', '-0.5', '2'],
    ],
    [
      ['6.25e1', '7E+01', '.5'],
      ['62.5', '70.0', '0.5'],
    ],
    [
      ['61.300000000000004', '170.1', '70.30000305175781'],
      ['61.3', '170.1', '70.3'],
    ],
    [
      ['41.0', '52.0', '６３'],
      ['41', '52', '63'],
    ],
    [
      ['70 kg', '81.5kg'],
      ['70', '81.5'],
    ],
    [
      ['34', '51', '> 89', '≥90', '90 or older', '<1', '7', '8', '9', '10'],
      ['34', '51', '90+', '90+', '90+', '<=0', '7', '8', '9', '10'],
    ],
    [
      ['007', '120'],
      ['007', '120'],
    ],
  ]) {
    t.strictSame((await column('amount', cells)).cells, expected, cells.join(' '))
  }
  await t.rejects(column('cost', ['980', '1.250']), ambiguous(3, /--decimal/))
  t.strictSame((await column('cost', ['1.250'], { decimal: 'comma' })).cells, ['1250'])
  t.strictSame((await read('a;b\n1.250;0,5\n', ['a', 'b'])).values, [['1250', '0.5']])
  t.strictSame((await read('a,b\n1.015,x\n', ['a'])).values, [['1.015']])
  await t.rejects(read('a,b\n"1,015",x\n', ['a']), ambiguous(2, /--decimal/))
  await t.rejects(column('mass', ['70', '81', '176 lb']), invalid(4))
  await t.rejects(column('mass', ['70 kg', '81 kg', '176 lb']), invalid(4))
  await t.rejects(column('beds', ['3', '2.5'], { type: [['Beds', 'integer']] }), invalid(3))
})

t.test('a number formatted for any locale keeps its value', async () => {
  await fc.assert(
    fc.property(
      fc.array(fc.integer({ min: -1e11, max: 1e11 }), { minLength: 1, maxLength: 5 }),
      fc.constantFrom('en-US', 'de-DE', 'fr-FR', 'de-CH', 'sv-SE'),
      async (cents, locale) => {
        const written = cents.map((each) =>
          (each / 100).toLocaleString(locale, { minimumFractionDigits: 2 }),
        )
        const { cells } = await column('cost', written)
        return cells.every((cell, at) => Number(cell) === cents[at] / 100)
      },
    ),
    SEEDED,
  )
})

t.test('dates get one spelling', async (t) => {
  for (const written of [
    '14.03.2023',
    '3/14/2023',
    '14/03/23',
    '2023/3/14',
    '14 Mar 2023',
    '14-MAR-23',
    '14MAR2023:08:15:00',
    'Tuesday, March 14th, 2023',
    '14. März 2023',
    '14 de marzo de 2023',
    '20230314',
    '3/14/2023 8:15 PM',
    '2023-03-14T23:30:00.000-05:00',
    '2023-03-14 00:00:00 UTC',
  ]) {
    t.match(await column('seen', [written]), { type: /^date$/, cells: ['2023-03-14'] }, written)
  }
  t.strictSame((await column('seen', ['3/4/2023', '3/24/2023'])).cells[0], '2023-03-04')
  await t.rejects(column('seen', ['5/5/2023', '3/4/2023']), ambiguous(3, /--date-order/))
  await t.rejects(column('seen', ['24/3/2023', '3/24/2023']), ambiguous(2, /--date-order/))
  t.strictSame((await column('seen', ['3/4/2023'], { dateOrder: 'dmy' })).cells, ['2023-04-03'])
  await t.rejects(column('seen', ['2023-03-14', '2023-02-30']), invalid(3))
  await t.rejects(column('dob', ['3/14/48', '3/14/25']), {
    code: 'TABLE_CELL_AMBIGUOUS',
    details: { rule: /--latest-year/ },
  })
  t.strictSame((await column('dob', ['3/14/25', '3/14/02'], { latestYear: 2005 })).cells, [
    '1925-03-14',
    '2002-03-14',
  ])
  await t.rejects(column('visit_date', ['44999']), ambiguous(2, /--type visit_date=date/))
  t.strictSame((await column('x', ['44999'], { type: [['x', 'date']] })).cells, ['2023-03-14'])
})

t.test('a column of dates is read correctly or refused, never misread', async (t) => {
  const spellings = [
    ['en-US', {}],
    ['en-GB', {}],
    ['de-DE', {}],
    ['nl-NL', {}],
    ['ja-JP', {}],
    ...['en-US', 'en-GB', 'de-DE', 'fr-FR', 'it-IT'].map((locale) => [
      locale,
      { dateStyle: 'long' },
    ]),
  ]
  let accepted = 0
  await fc.assert(
    fc.property(
      fc.array(fc.integer({ min: -20_000, max: 25_000 }), { minLength: 1, maxLength: 3 }),
      fc.constantFrom(...spellings),
      async (days, [locale, style]) => {
        const dates = days.map((day) => new Date(day * 86_400_000))
        const written = dates.map((date) =>
          date.toLocaleDateString(locale, { ...style, timeZone: 'UTC' }),
        )
        const found = await column('seen', written).catch((error) => error)
        if (found instanceof Error) {
          return (
            found.code === 'TABLE_CELL_AMBIGUOUS' && dates.every((date) => date.getUTCDate() <= 12)
          )
        }
        accepted++
        return found.cells.every((cell, at) => cell === dates[at].toISOString().slice(0, 10))
      },
    ),
    SEEDED,
  )
  t.ok(accepted > 100)
})

t.test('postcodes get one spelling', async (t) => {
  const zips = ['60614-1203', '606141203', '7030', '7030.0', '7030-4410', '07030']
  t.strictSame((await column('Home ZIP', zips)).cells, [
    '60614',
    '60614',
    '07030',
    '07030',
    '07030',
    '07030',
  ])
  t.strictSame((await column('postcode', ['ls62ab', 'EC1A  4JQ', 'N7'])).cells, [
    'LS6 2AB',
    'EC1A 4JQ',
    'N7',
  ])
  t.strictSame((await column('plz', ['8004', '3011'])).cells, ['8004', '3011'])
  t.strictSame((await column('postal_code', ['k2p 1l4', 'M5V2T6'])).cells, ['K2P1L4', 'M5V2T6'])
  await t.rejects(column('zip', ['60614', '926']), ambiguous(3, /--type zip=zip/))
  t.strictSame((await column('zip', ['926'], { type: [['zip', 'zip']] })).cells, ['00926'])
  await t.rejects(column('zip', ['60614', '60615', 'LS6 2AB']), invalid(4))
})

t.test(
  'missing cells are counted, and a cell that does not fit is never dropped unasked',
  async (t) => {
    const markers = ['', 'NA', 'n/a', 'NULL', '#N/A', '?', '-', 'unknown', '-99']
    const read = await column('pulse', ['61', ...markers], { missingMarkers: ['-99'] })
    t.match(read, { type: 'integer', missing: markers.length })
    t.strictSame((await column('ion', ['Na', 'none', '-', 'NA'])).cells, ['Na', 'none', '-', ''])
    t.strictSame((await column('land', ['NA', ''], { type: [['land', 'verbatim']] })).cells, [
      'NA',
      '',
    ])

    const dirty = ['61', '72', 'about 80']
    const error = await column('pulse', dirty).catch((error) => error)
    t.match(error, { ...invalid(4), details: { column: 'pulse', row: 3, form: 'aaaaa 99' } })
    t.notMatch(JSON.stringify(error.details), /about/)
    t.match(await column('pulse', dirty, { invalid: 'missing' }), {
      missing: 1,
      notes: [/1 invalid/],
    })
    t.strictSame((await column('pulse', dirty, { type: [['pulse', 'text']] })).cells, dirty)
  },
)

t.test('a published column loses no detail', async (t) => {
  for (const cells of [
    ['250.00', '401.9', 'V45.1'],
    ['5.0', '10.0'],
    ['2023-03-14 08:15'],
    ['1', '2', 'none'],
  ]) {
    t.strictSame((await column('x', cells, {}, { expect: 'published' })).cells, cells)
  }
})

t.test('cells take the spelling that a hierarchy lists', async (t) => {
  const spelled = async (name, cells, listed) => (await column(name, cells, {}, { listed })).cells
  t.strictSame(await spelled('ward', ['icu', 'NA'], ['ICU', 'NA']), ['ICU', 'NA'])
  t.strictSame(await spelled('dose', ['2,5', '3'], ['2.50', '3.00']), ['2.50', '3.00'])
  t.strictSame(await spelled('seen', ['2023-03-14'], ['14.03.2023']), ['14.03.2023'])
  t.strictSame(await spelled('seen', ['3/4/2023'], ['3/4/2023']), ['3/4/2023'])
})

t.test('a workbook is read as its sheet shows it', async (t) => {
  const date = (value) => ({ value, style: STYLE.date })
  const visits = [
    ['Visits in March'],
    [],
    ['site', 'seen', 'dose', 'gravity'],
    [
      { value: 412, style: STYLE.fiveDigits },
      date(44_999),
      { value: 2, style: STYLE.twoPlaces },
      1.015,
    ],
    ['00977', date(45_000.999), { value: '2.2999999999999998' }, { value: '#DIV/0!', type: 'e' }],
  ]
  const names = visits[2]
  const found = await read(workbook({ Notes: [['Ask the ward']], Visits: visits }), names)
  t.strictSame(found.values, [
    ['00412', '2023-03-14', '2.00', '1.015'],
    ['00977', '2023-03-15', '2.3', ''],
  ])
  t.match(found, { format: 'xlsx', sheet: 'Visits' })

  const twice = workbook({ March: visits, April: visits.slice(0, 4) })
  await t.rejects(read(twice, names), {
    code: 'TABLE_SHEET',
    details: { sheets: ['March', 'April'] },
  })
  await t.rejects(read(twice, names, { sheet: 'May' }), { code: 'TABLE_SHEET' })
  for (const sheet of ['april', '2']) t.equal((await read(twice, names, { sheet })).count, 1)

  const mac = workbook({ a: [['seen'], [date(43_537)]] }, 'date1904="true"')
  t.strictSame((await read(mac, ['seen'])).values, [['2023-03-14']])
  const unformatted = workbook({ a: [['visit date'], [44_999]] })
  t.strictSame((await read(unformatted, ['visit date'])).values, [['2023-03-14']])
})

t.test(
  'other formats are named, and oversized workbooks are refused before they are parsed',
  async (t) => {
    const refused = (bytes, code, message = /./) => t.rejects(read(bytes, ['a']), { code, message })
    await refused(Buffer.from('d0cf11e0a1b11ae1', 'hex'), 'CSV_NOT_TEXT', /\.xls\b/)
    await refused(zipSync({ 'content.xml': strToU8('<a/>') }), 'CSV_NOT_TEXT', /\.ods/)
    const small = Buffer.from(workbook({ a: [['a'], [1]] }))
    await refused(small.subarray(0, 300), 'CSV_MALFORMED', /damaged/)
    for (const address of ['XFD1', 'ZZ1000000', 'A999999999']) {
      await refused(workbook({ a: `<row><c r="${address}"><v>1</v></c></row>` }), 'CSV_TOO_LARGE')
    }
    // Stored bytes that the archive's directory declares to be deflated a thousandfold.
    const bomb = Buffer.from(zipSync({ 'xl/workbook.xml': new Uint8Array(300_000) }, { level: 0 }))
    const entry = bomb.indexOf('PK\x01\x02')
    bomb.writeUInt16LE(8, entry + 10)
    bomb.writeUInt32LE(300_000_000, entry + 24)
    await refused(bomb, 'CSV_TOO_LARGE')
    await refused([small, ...Array(65).fill(Buffer.alloc(2 ** 20))], 'CSV_TOO_LARGE')
  },
)

t.test('a row is a total without saying so only if it adds up', async (t) => {
  const count = async (...body) =>
    (await read(['id;cost;days', ...body].join('\n'), ['cost', 'days'])).count
  const first = ['a;400,5;2', 'b;700;3', 'c;100,25;4']
  const second = ['d;10;1', 'e;20;1', 'f;30;1']
  t.equal(await count(...first, ';1.200,75;9'), 3)
  t.equal(await count(...first, ';1200,75;'), 3)
  t.equal(await count(...first, ';1200,75;8'), 4, 'one figure is no sum')
  t.equal(await count(...first, 'd;1200,75;9'), 4, 'it has an id')
  t.equal(await count(...first, ';1200,75;9', 'd;1;1'), 5, 'data follows')
  t.equal(await count(...first, 'Total F;;9', ...second, 'Ward 2 Total;60;', ';1260,75;12'), 6)
  t.equal(await count(...first, 'Total hip;;8', ...second), 7)
})

t.test('a column is found however its words are joined', async (t) => {
  for (const header of ['Post code', 'POST_CODE', 'post-code', 'PostCode']) {
    t.strictSame((await read(`id,${header}\n1,LS6 2AB\n`, ['postcode'])).values, [['LS6 2AB']])
  }
})

t.test('a quote inside an unquoted cell is text, and an unclosed one is refused', async (t) => {
  const text = 'height\tnote\tzip\n5\'4"\tsaid "no" twice\t="02134"\n6\'\t2" cut\t60614\n'
  t.strictSame((await read(text, ['height', 'note', 'zip'])).values, [
    ['5\'4"', 'said "no" twice', '02134'],
    ["6'", '2" cut', '60614'],
  ])
  const quotes = (count) => `x${'"'.repeat(count)}\n`
  t.equal((await read(`note\n${quotes(600)}${quotes(600)}`, ['note'])).count, 2)
  await t.rejects(read(`note\n${quotes(1001)}`, ['note']), { code: 'CSV_MALFORMED' })
  await t.rejects(read('id,note\n1,"open\n2,2" cut\n3,x\n', ['note']), {
    code: 'CSV_MALFORMED',
    details: { line: 2 },
  })
})
