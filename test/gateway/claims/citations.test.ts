// Goal: a line gets the visit of its day, and the payer accepts the record that the provider found.
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { citationOf, withServices } from '../../../add-ons/claims/gateway/citations.ts'
import { factsOf } from '../../../add-ons/claims/gateway/evidence.ts'
import { adjudicate, claimFingerprint } from '../../../add-ons/claims/interop/adjudicate.ts'
import type { Claim } from '../../../add-ons/claims/interop/model.ts'
import { pickVisits } from '../../../add-ons/claims/interop/visits.ts'
import { toFhirClaim } from '../../../add-ons/claims/interop/write-fhir.ts'
import { encounter, PAYMENT, PLAN, read, withLines } from '../../helpers/inputs/claim-files.ts'
import { CORPUS_ABSENT, corpusPath } from '../../helpers/corpus.ts'

const nowMs = Date.parse('2026-03-20T06:00:00Z')
const plan = { ...PLAN, members: new Map([['M', [{ start: '1900-01-01', dependents: [] }]]]) }

/** Both gateways' steps on a chart whose record ids are its resources' ids. */
async function submit(claim: Claim, chart, restricted: readonly string[] = []) {
  const cited = new Map<string, string>()
  for (const reference of claim.records) {
    const { id, types } = citationOf(reference)
    if (chart.some((each) => each.id === id && types.includes(each.resourceType)))
      cited.set(reference, id)
  }
  const visits = chart
    .filter(({ resourceType }) => resourceType === 'Encounter')
    .map((json) => ({
      json,
      isCited: [...cited.values()].includes(json.id),
      isRestricted: restricted.includes(json.id),
    }))
  const calendar = { nowMs, timeZone: claim.timeZone }
  const visitsOn = async (lines) =>
    pickVisits(visits, lines, calendar, cited.size > 0).map((each) => each?.json.id)
  const found = await withServices(claim, { cited, visitsOn })
  if ('fault' in found) return found
  const [stored] = read(
    toFhirClaim({ ...found.claim, memberId: 'M' }, { created: PAYMENT.time }),
  ).claims
  const { records } = factsOf(stored, new Map(chart.map((each) => [each.id, each])), nowMs)
  const { lines } = adjudicate(stored, plan, { records, paidLines: [] })
  return { stored, unproven: lines.filter(({ denial }) => denial === 'no-service-record').length }
}

function claimOf(...lines): Claim {
  const claim = withLines(...lines.map((line) => ({ records: [], endDate: line.date, ...line })))
  return { ...claim, records: claim.lines.flatMap(({ records }) => records) }
}

const CHART = [
  encounter('evening', '2026-03-02T22:30:00-05:00'),
  encounter('utc', '2026-03-05T02:00:00Z', '2026-03-05T02:30:00Z'),
  ...['cancelled', 'planned', 'entered-in-error'].map((status) =>
    encounter(status, '2026-03-06', undefined, { status }),
  ),
  encounter('morning', '2026-03-07T08:00:00-05:00'),
  encounter('coded', '2026-03-07', undefined, { type: [{ coding: [{ code: '99213' }] }] }),
  encounter('stay', '2026-03-07', '2026-03-09'),
  encounter('unclosed', '2026-03-11', undefined, { status: 'in-progress' }),
  encounter('ward', '2026-03-15', undefined, { status: 'in-progress', class: { code: 'IMP' } }),
  encounter('vague', '2025', '2027'),
]

t.test('the visit is found by the date', async (t) => {
  const cases: [line: object, visit: string | undefined, timeZone?: string][] = [
    [{ date: '2026-03-02' }, 'evening'],
    [{ date: '2026-03-02' }, 'evening', 'Asia/Tokyo'],
    [{ date: '2026-03-03' }, undefined],
    [{ date: '2026-03-05' }, 'utc'],
    [{ date: '2026-03-04' }, undefined],
    [{ date: '2026-03-04' }, 'utc', 'America/Chicago'],
    [{ date: '2026-03-05' }, undefined, 'America/Chicago'],
    [{ date: '2026-03-06' }, undefined],
    [{ date: '2026-03-07' }, 'coded'],
    [{ date: '2026-03-07', code: '83036' }, 'morning'],
    [{ date: '2026-03-07', endDate: '2026-03-09' }, 'stay'],
    [{ date: '2026-03-09' }, 'stay'],
    [{ date: '2026-03-10' }, undefined],
    [{ date: '2026-03-12' }, undefined],
    [{ date: '2026-03-20' }, 'ward'],
    [{ date: '2026-03-21' }, undefined],
  ]
  for (const [line, visit, timeZone] of cases) {
    const { stored, unproven = 0 } = await submit({ ...claimOf(line), timeZone }, CHART)
    t.strictSame(
      [stored?.records, unproven],
      [visit && [`Encounter/${visit}`], 0],
      `${JSON.stringify(line)} ${timeZone}`,
    )
  }
})

t.test(
  "other citations leave a line to the claim's visit, but a wrong one is refused",
  async (t) => {
    const visit = { date: '2026-03-07', records: ['Encounter/morning'] }
    for (const other of ['Immunization/1', 'urn:uuid:1', 'ATTACHMENT1']) {
      const { stored, unproven } = await submit(
        claimOf(visit, { ...visit, records: [other] }),
        CHART,
      )
      t.strictSame([stored.lines[1].records, unproven], [['Encounter/morning', other], 0], other)
    }
    const wrong = claimOf(visit, { ...visit, records: ['Encounter/of-another-patient'] })
    t.match(await submit(wrong, CHART), { fault: /^line 2 cites no Encounter/ })
    t.match(await submit(claimOf(visit, { date: '2026-03-06' }), CHART), { unproven: 1 })
  },
)

t.test('a refusal does not tell a restricted visit from no visit', async (t) => {
  const open = { date: '2026-03-02' }
  const secret = { date: '2026-03-09' }
  const without = CHART.filter(({ id }) => id !== 'stay')
  for (const lines of [[secret], [open, secret], [secret, { date: '2026-03-10' }]]) {
    const claim = claimOf(...lines)
    t.strictSame(await submit(claim, CHART, ['stay']), await submit(claim, without))
  }
  for (const [why, ...lines] of [
    ['a citation bills it', { ...secret, records: ['Encounter/stay'] }, { date: '2026-03-07' }],
    ['a normal visit does not take its place', { date: '2026-03-07', endDate: '2026-03-09' }],
  ]) {
    const { stored, unproven } = await submit(claimOf(...lines), CHART, ['stay'])
    t.strictSame([stored.records, unproven], [['Encounter/stay'], 0], why)
  }
  const { records } = (await submit(claimOf(open), CHART)).stored
  const { stored } = await submit(claimOf({ ...open, records }, secret), CHART, ['stay'])
  t.strictSame(stored.records, [...records, 'Encounter/stay'], 'an accepted claim takes its level')
})

const corpus = corpusPath('fhir/synthea')
t.test("Synthea's claims", { skip: corpus === undefined && CORPUS_ABSENT }, async (t) => {
  let count = 0
  for (const name of globSync('[A-Z]*.json', { cwd: corpus })) {
    const text = readFileSync(join(corpus!, name), 'utf8')
    const chart = JSON.parse(text).entry.map(({ resource }) => resource)
    const billed = new Map<string, Claim>()
    const faults: string[] = []
    for (const claim of read(text).claims) {
      count++
      for (const restricted of [[], chart.map(({ id }) => id)]) {
        const { fault, unproven } = await submit(claim, chart, restricted)
        if (fault || unproven) faults.push(`${claim.number}: ${fault ?? 'unproven'}`)
      }
      const fingerprint = claimFingerprint(claim).join()
      const first = billed.get(fingerprint) ?? claim
      billed.set(fingerprint, first)
      if (
        first.records.join() !== claim.records.join() ||
        first.prescription !== claim.prescription
      )
        faults.push(`${claim.number}: taken for a duplicate of ${first.number}`)
    }
    t.strictSame(faults, [], name)
  }
  t.ok(count > 250, `${count} claims`)
})
