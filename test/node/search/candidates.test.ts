// The patients that a search looks at must include everyone whose hits the ledger would disclose.
import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import { sourcesAt } from '../../../contracts/access/sources.ts'
import { disclosureOf } from '../../../contracts/search/hits.ts'
import { candidatesOf, EVERYONE } from '../../../node/search/candidates.ts'
import { compareBytes } from '../../../primitives/bytes.ts'
import { ROLES, SPECIALTIES } from '../../../primitives/calls/attributes.ts'
import { groupId } from '../../../primitives/calls/directives/directives.ts'
import { DAY_MS } from '../../helpers/worlds/chart-world.ts'
import { ConsentWorld, person, ruleOf } from '../../helpers/worlds/consent-world.ts'
import { followedChain } from '../../helpers/worlds/followed-chain.ts'
import { enactIn } from '../../helpers/worlds/policy.ts'
import { SeededRandom } from '../../helpers/raft-random.ts'
import { approveReadBack, joinReadBack } from '../../helpers/worlds/read-back.ts'
import { bySize } from '../../helpers/runner/size.ts'

const { signal } = new AbortController()
const range = (length) => Array.from({ length }, (_, n) => n)
const permitOf = ({ account }, purpose = 'TREAT', kind = 'patient') => ({
  requester: account,
  open: { kind, purpose, fields: [] },
})
const sourcesOf = (world) => sourcesAt(world.reader, world.timeMs)
const candidatesIn = (world, inventory, permit) => candidatesOf(inventory, sourcesOf(world), permit)

async function built(chain) {
  const inventory = chain.open()
  await inventory.complete(signal)
  return inventory
}

/** Staff who differ in every way that a rule can name. The first two are one person. */
function staffOf(world) {
  const staff = [
    world.doctor,
    world.staff('linked'),
    world.staff('nurse', 'nurse'),
    world.staff('far', 'physician', 3),
  ]
  const [doctor, linked, nurse] = staff
  const link = { account: doctor.account, other: linked.account, approval: null }
  assert.equal(world.call(world.institution(2), 'identity', 'link', link).code, 'OK')
  const confirm = { other: linked.account, confirmed: true }
  assert.equal(world.call(doctor, 'identity', 'confirmLink', confirm).code, 'OK')
  const specialty = Object.values(SPECIALTIES)[0]
  const until = world.timeMs + 365n * DAY_MS
  world.certify(2, linked.account, 'specialty', specialty, until)
  const ward = { account: nurse.account, group: groupId('Group/ward'), until }
  assert.equal(world.call(world.institution(2), 'identity', 'setGroup', ward).code, 'OK')
  const grantees = [...staff.map(person), ...[2, 3, 4].map((value) => ({ kind: 'member', value }))]
  const actors = [
    ...grantees,
    ...[ROLES.nurse, ROLES.dentist].flatMap((value) => [
      { kind: 'role', value },
      { kind: 'anonymous', value },
    ]),
    { kind: 'specialty', value: specialty },
    { kind: 'group', value: { member: 2, group: groupId('Group/ward') } },
  ]
  return { staff, grantees, actors }
}

for (let seed = 1; seed <= bySize({ usual: 4, full: 100 }); seed++)
  t.test(`no permitted patient is passed over (seed ${seed})`, async (t) => {
    const world = new ConsentWorld()
    const random = new SeededRandom(seed)
    const { staff, grantees, actors } = staffOf(world)
    const patients = range(24).map((n) => world.enroll(1, 'patient', `patient ${n}`))
    const chain = followedChain(world)
    const following = await built(chain)
    const given = new Map()
    function change() {
      const patient = (world.patient = random.pick(patients))
      const until = world.timeMs + BigInt(random.pick([1, 30])) * DAY_MS
      const earlier = given.get(patient)
      const kind = random.pick(['grant', 'direct', 'direct', 'revoke'])
      if (kind === 'revoke') return earlier && world.revoke(earlier.consent)
      if (kind === 'grant')
        return given.set(patient, {
          consent: world.grant({ grantee: random.pick(grantees), until }),
        })
      const effects = random.pick([['permit'], ['deny', 'permit'], ['permit', 'deny', 'permit']])
      const rules = effects.map((effect, at) =>
        ruleOf(effect, {
          parent: Math.max(0, at - 1),
          until,
          actors: range(random.pick([0, 1, 1, 1, 2])).map(() => random.pick(actors)),
        }),
      )
      const replaces = earlier?.version && random.pick([true, false]) ? earlier : null
      const { code, id } = world.direct(rules, { replaces })
      assert.match(code, /^(OK|CONSENT_REVOKED)$/)
      if (code === 'OK')
        given.set(patient, {
          consent: replaces?.consent ?? id,
          version: (replaces?.version ?? 0) + 1,
        })
    }

    const counts = { permitted: 0, spared: 0 }
    const ids = patients.map(({ account }) => account).sort(compareBytes)
    for (const round of range(4)) {
      range(15).forEach(change)
      if (round === 2) world.wait(2n * DAY_MS)
      const rebuilt = await built(chain)
      for (const permit of staff.map((each) => permitOf(each))) {
        const [has, hasRebuilt] = await Promise.all(
          [following, rebuilt].map(async (each) => (await candidatesIn(world, each, permit))()),
        )
        // Down as well as up, because another member's index may list accounts in any order.
        for (const subject of [...ids, ...ids.toReversed()]) {
          const hits = { subject, keys: [] }
          const isPermitted = disclosureOf(sourcesOf(world), permit.requester, permit.open, 1, hits)
          const isCandidate = has(subject, subject)
          assert.ok(isCandidate || !isPermitted)
          assert.equal(hasRebuilt(subject, subject), isCandidate)
          assert.ok(!isCandidate || has(ids[0], ids.at(-1)))
          if (isPermitted) counts.permitted++
          if (!isCandidate) counts.spared++
        }
      }
    }
    t.ok(counts.permitted > 50 && counts.spared > 200, JSON.stringify(counts))
  })

t.test('a search that needs no consent, or has no complete map, looks at everyone', async (t) => {
  const world = new ConsentWorld()
  const chain = followedChain(world)
  const inventory = await built(chain)
  const isNarrowed = async (permit, map = inventory) =>
    (await candidatesIn(world, map, permit)) !== EVERYONE
  t.ok(await isNarrowed(permitOf(world.doctor, 'TREAT', 'records')))
  t.notOk(await isNarrowed(permitOf(world.doctor), chain.open()), 'during a build')
  const stop = new AbortController()
  const behind = {
    isBuilt: true,
    catchUp: () => sleep(600_000, undefined, { signal: stop.signal }),
  }
  t.notOk(await isNarrowed(permitOf(world.doctor), behind), 'with a map that stays behind')
  stop.abort()
  t.notOk(await isNarrowed(permitOf(world.doctor, 'BTG', 'emergency')))
  t.notOk(await isNarrowed(permitOf(world.hospital, 'TREAT', 'enrolment')))

  const { account } = world.patient
  const own = (await candidatesIn(world, inventory, permitOf(world.patient)))()
  t.ok(own(account, account), 'a patient finds her own records')

  const reader = world.enroll(1, 'service', 'system')
  t.same([approveReadBack(world, 1, reader), joinReadBack(world, 1, reader)], ['OK', 'OK'])
  t.notOk(await isNarrowed(permitOf(reader)))

  enactIn(world, '// stele:implicit basic-normal\n@id("all") permit (principal, action, resource);')
  t.notOk(await isNarrowed(permitOf(world.doctor)))
  t.ok(await isNarrowed(permitOf(world.doctor, 'HRESCH')), 'the implicit policy is for treatment')
})

t.test('ended consents leave the map, and a map that is emptied hides nobody', async (t) => {
  const world = new ConsentWorld()
  const chain = followedChain(world)
  const inventory = await built(chain)
  const { account } = world.patient
  world.grant({ until: world.timeMs + DAY_MS })
  await inventory.catchUp()
  world.wait(2n * DAY_MS)
  world.grant({ grantee: { kind: 'member', value: 3 } })
  const has = (await candidatesIn(world, inventory, permitOf(world.doctor)))()
  t.notOk(has(account, account))
  t.same(inventory.db.sql.all('SELECT name FROM grantors'), [{ name: 'member 3' }])
  world.wait(1n)
  chain.store.floor = chain.world.position.height + 1
  await inventory.catchUp()
  t.ok(has(account, account))
})

t.test('a directive with very many actors costs one row, and is still found', async (t) => {
  const world = new ConsentWorld()
  const inventory = await built(followedChain(world))
  const roles = (rule) => range(32).map((n) => ({ kind: 'role', value: 1000 + 32 * rule + n }))
  const rules = range(31).map((rule) => ruleOf('permit', { actors: roles(rule) }))
  const last = ruleOf('permit', { actors: [person(world.doctor)] })
  t.equal(world.direct([ruleOf('deny'), ...rules.slice(1), last]).code, 'OK')
  const { account } = world.patient
  t.ok((await candidatesIn(world, inventory, permitOf(world.doctor)))()(account, account))
  t.equal(inventory.db.sql.all('SELECT name FROM grantors').length, 1)
})
