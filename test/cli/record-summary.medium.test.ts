// `stele record summary`, on files of our own and on the corpus.
import { readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { CommandLine } from '../helpers/command-lines.ts'
import { CORPUS_ABSENT, corpusPath } from '../helpers/corpus.ts'
import { bySize } from '../helpers/runner/size.ts'
import { currentEntries } from '../outside/current-entries.ts'

const SLOW = { timeout: 1_200_000 }
t.setTimeout(SLOW.timeout)
const folder = t.testdir()
const cli = new CommandLine(folder)
t.teardown(() => cli.stop())
const run = (...args) => cli.run('record', 'summary', ...args)
async function summary(...args) {
  const { code, stdout, stderr } = await run(...args, '--json')
  if (code !== 0) throw new Error(stderr)
  return JSON.parse(stdout)
}
const names = (lines) => lines.map(({ name }) => name)

function bundle(file, id, given, drug, more = {}) {
  const resources = [
    { resourceType: 'Patient', id, name: [{ given, family: 'Berg' }], birthDate: '1950-06-16' },
    { resourceType: 'Medication', id: '1', code: { text: drug } },
    {
      resourceType: 'MedicationRequest',
      id: '1',
      status: 'active',
      intent: 'order',
      subject: { reference: `Patient/${id}` },
      medicationReference: { reference: 'Medication/1' },
      ...more,
    },
  ]
  const entry = resources.map((resource) => ({ resource }))
  writeFileSync(
    join(folder, file),
    JSON.stringify({ resourceType: 'Bundle', type: 'collection', entry }),
  )
  return file
}

t.test('two hospitals give one summary, and two people do not', SLOW, async (t) => {
  const north = bundle('north.json', 'n', ['Ida'], 'Digoxin')
  for (const id of ['s', 'n']) {
    const both = await summary(north, bundle('south.json', id, ['Ida', 'Marie'], 'Atenolol'))
    t.strictSame([names(both.medicines), both.conflicts], [['Atenolol', 'Digoxin'], []])
    t.match(both.medicines[0].records, [{ source: 'south.json', record: 'MedicationRequest/1' }])
  }
  const twin = bundle('twin.json', 't', ['Eva'], 'Insulin')
  t.match(await run(north, twin), { code: 2, stderr: /2 patients.*--patient[^]*Eva Berg/ })
  t.match(await run(north, '--patient', 'Eva'), { code: 2 })
  t.strictSame(names((await summary(north, twin, '--patient', 'eva')).medicines), ['Insulin'])
  t.match((await run(north)).stdout, /^Ida Berg[^]*Allergies: unknown[^]*Digoxin/)
})

t.test('the latest documents come with their text', SLOW, async (t) => {
  const resources = [
    { resourceType: 'Patient', id: 'n' },
    {
      resourceType: 'Binary',
      id: 'b',
      contentType: 'text/html',
      data: btoa('<s>5</s> 2 &micro;g'),
    },
    {
      resourceType: 'DocumentReference',
      status: 'current',
      description: 'Plan',
      subject: { reference: 'Patient/n' },
      content: [{ attachment: { url: 'Binary/b' } }],
    },
  ]
  writeFileSync(join(folder, 'note.ndjson'), resources.map((one) => JSON.stringify(one)).join('\n'))
  t.match((await summary('note.ndjson')).documents, [{ text: 'Plan: [struck out: 5] 2 µg' }])
})

t.test('the newer version of a resource counts', SLOW, async (t) => {
  const version = (versionId, status) =>
    bundle(`${versionId}.json`, 'n', ['Ida'], 'Digoxin', { status, meta: { versionId } })
  const { medicines, past } = await summary(version('2', 'stopped'), version('1', 'active'))
  t.strictSame([medicines, names(past)], [[], ['Digoxin']])
})

t.test('messages are applied as the feed applies them', SLOW, async (t) => {
  let hour = 10
  const message = (type, ...segments) =>
    [
      `MSH|^~\\&|APP|EAST|||20250102${++hour}00+0000||${type}|${hour}|P|2.5.1`,
      'PID|1||77^^^EAST^MR||Berg^Ida||19500616|F',
      ...segments,
    ].join('\r')
  const sodium = (value, status) =>
    message(
      'ORU^R01',
      'OBR|1||F1|2951-2^Sodium^LN|||202501020800+0000',
      `OBX|1|NM|2951-2^Sodium^LN||${value}|mmol/L|135-145||||${status}`,
    )
  const order = (id, name) =>
    message('RDE^O11', `ORC|NW|${id}`, `RXE|^BID|${id}^${name}^L|25||mg`, 'RXR|PO')
  const all = [
    sodium('141.0', 'F'),
    sodium('121.0', 'C'),
    order('A', 'Captopril'),
    order('B', 'Metoprolol'),
    message('RDE^O11', 'ORC|DC|A'),
  ]
  writeFileSync(join(folder, 'feed.hl7'), all.join('\r'))
  t.match(await summary('feed.hl7'), {
    medicines: { length: 1, 0: { text: 'Metoprolol: 25 mg twice a day, oral' } },
    results: [{ text: /121 mmol\/L; Corrected, Below the range/, records: { length: 1 } }],
    past: [{ text: /Captopril, Stopped.*EAST/ }],
  })
})

t.test('departments share a chart, and two hospitals do not', SLOW, async (t) => {
  const drug = 'RXE|^QD|W^Warfarin^L|5||mg'
  const message = (facility, hour, authority, ...segments) =>
    [
      `MSH|^~\\&|APP|${facility}|||20250102${hour}00+0000||RDE^O11|${hour}|P|2.5.1`,
      `PID|1||77^^^${authority}^MR~123456780^^^SSA^SS||Berg^Ida||19500616|F`,
      ...segments,
    ].join('\r')
  const after = (...stop) => {
    const all = [message('EAST', 10, 'EAST', 'ORC|NW|900', drug), message('RX', 11, ...stop)]
    writeFileSync(join(folder, 'stop.hl7'), all.join('\r'))
    return summary('stop.hl7')
  }
  const counts = ({ medicines, conflicts }) => [medicines.length, conflicts.length]
  t.strictSame(counts(await after('EAST', 'ORC|OD|900', drug)), [0, 0])
  t.strictSame(counts(await after('EAST', 'ORC|DC|900')), [1, 1])
  t.strictSame(counts(await after('WEST', 'ORC|OD|900', drug)), [1, 1])
})

const synthea = corpusPath('fhir/synthea')
const bulk = corpusPath('fhir-bulk')
const skip = !(synthea && bulk) && CORPUS_ABSENT
t.test('an independent script finds the same in the corpus', { ...SLOW, skip }, async (t) => {
  const paths = [
    ...readdirSync(synthea)
      .sort()
      .map((name) => join(synthea, name)),
    bulk,
  ]
  for (const path of paths.slice(0, bySize({ usual: 3, full: Infinity })))
    for (const { id, ...expected } of currentEntries(path)) {
      const found = await summary(path, '--patient', id)
      for (const [list, codes] of Object.entries(expected))
        t.strictSame(
          found[list].map((each) => each.codes[0].code).sort(),
          codes,
          `${list} of ${id}`,
        )
    }
})
