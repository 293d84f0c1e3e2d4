// The privacy officer's filter of a trail, and her search among many namesakes.
import { registerHooks } from 'node:module'
import * as fc from 'fast-check'
import t from 'tap'
import { toIdentity } from '../../custodian-api/patients/patient-identity.ts'
import { PatientStore } from '../../custodian/patients/patient-store.ts'
import { matchingAccounts } from '../../gateway/portal/staff/patient-lookup.ts'
import { testDirectory } from '../helpers/directory.ts'

// The portal imports the package by its name.
registerHooks({
  resolve: (name, context, next) =>
    next(name, { ...context, conditions: [...context.conditions, 'stele-source'] }),
})
const { fitsRequest, NO_FILTER } = await import('../../portal/desk/trail/filter.ts')

const idOf = (n) => new Uint8Array(32).fill(n)
const READ = {
  decision: { requester: idOf(1), subject: idOf(2), decision: 'permit', purpose: 'TREAT' },
  requester: { name: 'José O’Neill', role: 'nurse', institution: 'Lakeside Clinic' },
  count: 3,
}
const fits = (entry, filter) => fitsRequest({ ...READ, ...entry }, { ...NO_FILTER, ...filter })

t.test('a period has whole days by the local clock, also when the clocks change', async (t) => {
  const zone = process.env['TZ']
  t.teardown(() => (zone === undefined ? delete process.env['TZ'] : (process.env['TZ'] = zone)))
  process.env['TZ'] = 'America/New_York'
  const start = Date.parse('2026-03-08T05:00Z')
  const end = Date.parse('2026-03-09T04:00Z')
  const day = { since: '2026-03-08', until: '2026-03-08' }
  const property = fc.property(
    fc.integer({ min: start - 1e8, max: end + 1e8 }),
    (timeMs) => fits({ timeMs }, day) === (timeMs >= start && timeMs < end),
  )
  const examples = [[start - 1], [start], [end - 1], [end]]
  await t.resolves(fc.assert(property, { seed: 160, examples }))
  t.ok(fits({ timeMs: undefined }, day), 'an entry without a time is never hidden')
})

t.test('who is a name, a role or a hospital, and an emergency is also a read', async (t) => {
  for (const who of ["o'neill, JOSE", 'nurse lakeside', ' ']) t.ok(fits({}, { who }), who)
  t.notOk(fits({}, { who: 'nurse city' }))
  const kindsOf = (entry) =>
    ['read', 'emergency', 'refused', 'own', 'copy'].filter((kind) => fits(entry, { kind }))
  t.strictSame(kindsOf({ opened: { capacity: 'emergency' } }), ['read', 'emergency'])
  t.strictSame(kindsOf({ decision: { ...READ.decision, decision: 'deny' } }), ['refused'])
  t.strictSame(kindsOf({ decision: { ...READ.decision, requester: idOf(2) } }), ['own'])
})

t.test('a family name finds every namesake, and a birth date one of them', async (t) => {
  const store = new PatientStore({ directory: testDirectory(t) }, idOf(1))
  await store.start()
  for (let n = 10; n < 22; n++) {
    const identifiers = [{ system: 'urn:test', value: `M-${n}` }]
    const identity = toIdentity({
      identifiers,
      names: ['Ida Müller'],
      birthDates: [`1980-03-${n}`],
    })
    await store.claim(idOf(n), identity, 'add')
  }
  const custodian = {
    searchPatients: (text) => store.search(text),
    findByName: (query) => store.everyone.findByName(query),
  }
  const counts = {
    mueller: 12,
    'Mull born 1980-03-21': 1,
    'M-12 born 1980-03-12': 1,
    '': 0,
    '*': 0,
  }
  for (const [text, count] of Object.entries(counts))
    t.equal((await matchingAccounts({ custodian }, text)).length, count, text)
  for (const each of store.stores) each.stop()
})
