// Seeded runs of merges, unmerges, claims and directives: no change of links opens a record.
import * as fc from 'fast-check'
import t from 'tap'
import { decideUse } from '../../../contracts/access/authority.ts'
import { readChart } from '../../../contracts/charts/read.ts'
import { sourcesAt } from '../../../contracts/index.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { levels, person, ruleOf, tagged } from '../../helpers/worlds/consent-world.ts'
import { mergeScene } from '../../helpers/scenes/merge-scene.ts'
import { bySize } from '../../helpers/runner/size.ts'

const USES = [{}, { purpose: 'BTG', capacity: 'emergency' }]
const rule = fc.record({
  effect: fc.constantFrom('permit', 'deny'),
  parent: fc.nat(2),
  who: fc.nat(2),
  what: fc.nat(2),
  purposes: fc.constantFrom([], ['TREAT'], ['BTG']),
})
const step = fc.record({
  act: fc.constantFrom(...'merge merge merge unmerge agree decline claim direct direct'.split(' ')),
  pair: fc.shuffledSubarray([0, 1, 2, 3], { minLength: 2, maxLength: 2 }),
  rules: fc.array(rule, { minLength: 1, maxLength: 4 }),
})

/** Returns the faults, and counts the steps that closed something. */
function play(steps, counts) {
  const s = mergeScene()
  const { world } = s
  const patients = [s.claimed('a'), s.claimed('b'), s.unclaimed('c'), s.unclaimed('d')]
  const wallets = new Set('ab')
  const agreed = new Set()
  const authors = new Map()
  const readers = [world.doctor, world.staff('other')]
  for (const each of patients) s.declare(each)
  const uses = readers.flatMap(({ account }) =>
    USES.map((use) => ({ ...world.requestArgs(use), requester: account })),
  )
  const verdicts = () =>
    patients.flatMap(({ name, account: subject }) =>
      uses.flatMap((use) => {
        const authority = decideUse(sourcesAt(world.reader, world.timeMs), { ...use, subject })
        return readChart(world.reader, subject).entries.map((entry) => ({
          name,
          use,
          overall: authority.overall,
          ...authority.verdictOn?.(entry),
        }))
      }),
    )
  const ruleFor =
    ({ name }) =>
    ({ effect, parent, who, what, purposes }, at) =>
      ruleOf(effect, {
        parent: at && parent % at,
        purposes,
        actors: readers.slice(who, who + 1).map(person),
        filters: [tagged(name), levels('R')].slice(what, what + 1),
      })
  const acts = {
    merge: (a, b) => s.merge(a, b),
    unmerge: (a, b) => s.unmerge(a, b),
    claim: (a) => s.claim(a) && wallets.add(a.name),
    agree(a, b) {
      for (const [by, to] of [
        [a, b],
        [b, a],
      ])
        if (wallets.has(by.name) && s.answer(by, to) === 'OK') agreed.add(by.name + to.name)
    },
    decline: (a, b) => wallets.has(a.name) && s.answer(a, b, false),
    direct: (a, _, rules) =>
      wallets.has(a.name) && authors.set(toHex(s.direct(a, rules.map(ruleFor(a))).id), a.name),
  }
  return steps.flatMap(({ act, pair, rules }) => {
    const [a, b] = pair.map((at) => patients[at])
    const before = verdicts()
    acts[act](a, b, rules)
    const after = verdicts()
    const othersOf = (name) => [...s.group(patients['abcd'.indexOf(name)]).replace(name, '')]
    if (act !== 'direct' && after.some(({ ground }, at) => !ground && before[at].ground))
      counts.closed++
    // A separation gives break-glass back, but only from the refusal of another account.
    const isGivenBack = ({ name, use, overall }) =>
      ['unmerge', 'decline'].includes(act) &&
      use.capacity === 'emergency' &&
      overall.cause === 'refusal' &&
      authors.get(toHex(overall.consent.id)) !== name
    const opened = after.filter(
      ({ name, ground }, at) =>
        ground &&
        !before[at].ground &&
        (act !== 'direct' || name !== a.name) &&
        !isGivenBack(before[at]),
    )
    const evaded = after.filter(
      ({ name, use, cause }) =>
        cause === 'refusal' &&
        after.some((each) => each.ground && each.use === use && othersOf(name).includes(each.name)),
    )
    const forced = [...wallets].filter((name) =>
      othersOf(name).some((other) => wallets.has(other) && !agreed.has(name + other)),
    )
    const exposed = patients.filter((each) =>
      wallets.has(each.name)
        ? s.home(each) !== each.name
        : othersOf(each.name).some((other) => wallets.has(other)) && !wallets.has(s.home(each)),
    )
    return [...opened, ...evaded, ...forced, ...exposed]
  })
}

t.test('links open nothing, carry every refusal, and need both wallets', async (t) => {
  const counts = { closed: 0 }
  const steps = fc.array(step, { minLength: 16, maxLength: 30 })
  const property = fc.property(steps, (each) => play(each, counts).length === 0)
  await fc.assert(property, { seed: 64, numRuns: bySize({ usual: 30, full: 1000 }) })
  t.ok(counts.closed > 10, `${counts.closed} merges closed records`)
})
