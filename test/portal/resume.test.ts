// The link to a chart, and what the browser stores of a clinician's work.
import { isDeepStrictEqual } from 'node:util'
import * as fc from 'fast-check'
import t from 'tap'
import { parseChartLink } from '../../portal/clinician/parse-link.ts'
import { dropExpired } from '../../portal/resume/expiry.ts'
import { entryKey, entryName, KEPT_MS, openWork, sealWork } from '../../portal/resume/sealed.ts'
import { OWN_NUMBER_SYSTEM } from '../../privacy/search/terms.ts'

const RUNS = { seed: 101, numRuns: 300 }
const NOW_MS = 1_800_000_000_000
const bytes = (fill) => new Uint8Array(32).fill(fill)
const key = await entryKey(bytes(1), bytes(2))
const NO_WORK = { path: '/', declared: [], drafts: [] }
const draft = (more) => ({
  patient: { account: 'ab', name: 'Ida Berg' },
  body: 'Dry wound',
  files: [],
  lostFiles: [],
  changedMs: NOW_MS,
  ...more,
})

t.test('a link gives back exactly the number and system that it was made of', async (t) => {
  const value = fc
    .string({ unit: 'grapheme', maxLength: 12 })
    .map((middle) => `a${middle.replaceAll(/[|\uFFFD]/g, '')}1`)
  const property = fc.property(value, value, (number, system) => {
    const query = `system=${encodeURIComponent(system)}&number=${encodeURIComponent(number)}`
    const found = parseChartLink(new URL(`https://example.org/#/chart?${query}`).hash)
    return found?.number === number && found.system === system
  })
  await t.resolves(fc.assert(property, RUNS))
  t.equal(parseChartLink('#/chart?system=1.2.3&number=1').system, 'urn:oid:1.2.3')
})

t.test('a link that could mean another patient is refused', async (t) => {
  const numbers = ['', '-', '1&number=2', 'a|1', '1%FF', '1%0A2', '1&2', '1'.repeat(201)]
  const queries = numbers.map((number) => `system=a&number=${number}`)
  queries.push('', 'system=a', 'number=1', 'system=&number=1', 'sytem=a&number=1')
  queries.push('system=a%7Cb&number=1', `system=+${OWN_NUMBER_SYSTEM}&number=1`)
  for (const query of queries) t.equal(parseChartLink(`#/chart?${query}`), undefined, query)
  t.equal(parseChartLink('#/join?system=a&number=1'), undefined)
  const property = fc.property(fc.string({ minLength: 1 }), fc.string(), (name, value) => {
    const extra = new URLSearchParams([[name, value]])
    return parseChartLink(`#/chart?system=a&number=1&${extra}`) === undefined
  })
  await t.resolves(fc.assert(property, RUNS), 'so is any further parameter')
})

t.test('work comes back as it was, whatever was typed', async (t) => {
  const text = fc.oneof(fc.string({ unit: 'binary' }), fc.constant('{"$bytes":"00"}'))
  const property = fc.property(text, fc.uint8Array(), async (body, subject) => {
    const place = { steps: [{ keys: new Set([body]) }] }
    const chart = { target: { accounts: [{ subject }] } }
    const work = { ...NO_WORK, chart, place, drafts: [draft({ body })] }
    return isDeepStrictEqual(await openWork(key, await sealWork(key, work, NOW_MS), NOW_MS), work)
  })
  await t.resolves(fc.assert(property, { ...RUNS, numRuns: 60 }))
})

t.test('an entry tells nothing, and opens only with her secret and the salt', async (t) => {
  const entry = await sealWork(key, { ...NO_WORK, drafts: [draft()] }, NOW_MS)
  t.notMatch(Buffer.from(entry.split(' ')[1], 'hex').toString('latin1'), /Berg|wound/)
  t.equal(entry.length, (await sealWork(key, NO_WORK, NOW_MS)).length)
  t.equal(await openWork(await entryKey(bytes(3), bytes(2)), entry, NOW_MS), undefined)
  t.equal(await openWork(await entryKey(bytes(1), bytes(3)), entry, NOW_MS), undefined)
  for (const broken of ['', 'words', entry.slice(0, -2)])
    t.equal(await openWork(key, broken, NOW_MS), undefined)
  t.not(await entryName(bytes(1)), await entryName(bytes(3)))
})

t.test('a file leaves its name, over any number of locks', async (t) => {
  let work = { ...NO_WORK, drafts: [draft({ files: [new File(['x'], 'scan.png')] })] }
  for (const _lock of [1, 2]) work = await openWork(key, await sealWork(key, work, NOW_MS), NOW_MS)
  t.strictSame(work.drafts, [draft({ lostFiles: ['scan.png'] })])
})

t.test('work ends after its time, and other work keeps no old draft alive', async (t) => {
  const endMs = NOW_MS + KEPT_MS
  const work = {
    ...NO_WORK,
    drafts: [draft()],
    declared: [{ name: 'Ida', untilMs: endMs }],
    emergency: { reason: 'unconscious', untilMs: endMs },
    matches: { sought: 'Ida Berg', foundMs: NOW_MS },
  }
  const entry = await sealWork(key, work, NOW_MS)
  t.strictSame(await openWork(key, entry, endMs - 1), work)
  t.equal(await openWork(key, entry, endMs), undefined)
  t.equal(await openWork(key, `9${entry}`, endMs), undefined, 'the time in clear does not count')
  t.strictSame(await openWork(key, await sealWork(key, work, endMs - 1), endMs), NO_WORK)

  const name = await entryName(bytes(1))
  const storage = Object.create({ removeItem: (each) => delete storage[each] })
  Object.assign(storage, { [name]: entry, other: '1' })
  dropExpired(storage, endMs - 1)
  t.strictSame(Object.keys(storage), [name, 'other'])
  dropExpired(storage, endMs)
  t.strictSame(Object.keys(storage), ['other'])
})
