// One run: a seed decides its themes and its steps, and any subset of the steps can be played.
import { LICENCES, ROLES } from '../../primitives/calls/index.ts'
import { NEWEST_PROTOCOL } from '../../primitives/protocol.ts'
import { distorted } from './distort.ts'
import { Draw, NOTHING, times } from './draw.ts'
import { Finding } from './finding.ts'
import { appointing } from './moves/appointments.ts'
import { newEntries, packOf } from './moves/charts.ts'
import { lead } from './moves/choices.ts'
import { compacting, droppingDealings } from './moves/compaction.ts'
import { carrying, stopping } from './moves/consent.ts'
import { drugs } from './moves/drugs.ts'
import { paying, researching } from './moves/fairness.ts'
import { correcting } from './moves/payments.ts'
import { planning } from './moves/plans.ts'
import { FEATURE_SETTINGS, featureVote, restoring, upgrade } from './moves/governance.ts'
import { enrolment } from './moves/identity.ts'
import { isCall, MOVES, THEMES } from './moves/index.ts'
import { merging } from './moves/merges.ts'
import { inOutage } from './moves/outages.ts'
import { overruling } from './moves/overrules.ts'
import { opening } from './moves/payments.ts'
import { reading } from './moves/reading.ts'
import { rounds } from './moves/rounds.ts'
import { findingByName, ISSUER, ISSUER_KEYS } from './moves/search.ts'
import { disputes } from './moves/supply.ts'
import { volumes } from './moves/volumes.ts'
import { DAY, HOUR, MINUTE, Scene } from './scene.ts'
import { onPaper } from './moves/paper.ts'
import { inviting } from './moves/inviters.ts'
import { inheriting } from './moves/successions.ts'

const STEPS_PER_THEME = 60

/** Name, member, kind and role. */
const CAST = [
  ['ana', 1, 'patient'],
  ['ben', 1, 'patient'],
  ['cleo', 2, 'patient'],
  ['dr-one', 1, 'clinician', 'physician'],
  ['dr-two', 2, 'clinician', 'physician'],
  ['nurse-two', 2, 'clinician', 'nurse'],
  ['researcher', 2, 'researcher', 'researcher'],
  ...[1, 2].flatMap((member) => [
    [`officer-${member}`, member, 'auditor', 'privacy-officer'],
    [`admin-${member}`, member, 'auditor', 'administrator'],
    [`system-${member}`, member, 'service'],
  ]),
  ['device', 1, 'device'],
]

/** People, small charts and the add-ons. No consent, family or emergency exists yet. */
function setUp(s, d) {
  function send(draft) {
    const { code } = s.send(draft)
    if (code !== 'OK') throw new Error(`the setup's ${draft.call} ended with ${code}`)
  }
  s.favourites = [d.of('ana', 'cleo'), d.of('dr-one', 'dr-two')]
  for (const [name, member, kind, role] of CAST) {
    const by = s.institution(member)
    send(enrolment(s, by, kind, name))
    const account = s.accounts().at(-1)
    const certify = (attribute, value) =>
      send({
        call: 'identity.certify',
        by,
        args: { account: account.id, attribute, value, until: s.now + 3650n * DAY },
      })
    if (role) certify('role', ROLES[role])
    if (kind === 'clinician') certify('licence', LICENCES.active)
    if (kind !== 'patient') continue
    send(packOf(s, d, account, newEntries(d, account, 6)))
    lead(s, account, account, 'PATRQT')
  }
  for (const feature of Object.keys(FEATURE_SETTINGS))
    for (const member of [1, 2, 3]) send(featureVote(s, s.institution(member), feature))
  send({ call: 'credentials.publish', by: s.institution(ISSUER), args: ISSUER_KEYS })
  send(opening(s, s.institution(1), 'coins'))
  for (const buyer of [1, 2, 3, 4])
    send({
      call: 'coin.confirmPurchase',
      by: s.institution(1),
      args: { buyer, amount: 5000n, reference: d.bytes() },
    })
}

/** Often to the very moment at which something begins or ends, or to just before it. */
function wait(s, d) {
  const coming = s.all('deadline').filter(({ timeMs }) => timeMs > s.now + 2n)
  const next = coming.map(({ timeMs }) => timeMs - s.now).sort((a, b) => Number(a - b))
  if (next.length > 0 && d.chance(0.5)) return s.wait(next[0] - d.of(0n, 1n, 2n))
  s.wait(d.of(1000n, MINUTE, MINUTE, 6n * MINUTE, HOUR, DAY, d.of(3n, 7n, 31n) * DAY))
}

const draftOf = (s, d, name) => distorted(s, d, { call: name, ...MOVES[name](s, d) })

/** A run mixes a few themes, with uneven weights (swarm testing), and always reads. */
export function planOf(seed) {
  const d = new Draw(`plan ${seed}`)
  const chosen = THEMES.filter(([, share]) => d.chance(share)).map(([moves]) => moves)
  const themes = chosen.length > 0 ? chosen : [d.of(...THEMES)[0]]
  // These take no draw, so that the seeds in fixes.ts keep their plans.
  if (seed % 4 < 2 && themes.includes(drugs)) themes.push(disputes)
  if (seed % 5 === 1) themes.push(compacting)
  if (seed % 35 === 16) themes.push(droppingDealings)
  if (seed % 8 === 5) themes.push(merging)
  if (seed % 19 === 17) themes.push(paying, researching)
  if (seed % 23 === 1) themes.push(restoring)
  if (seed % 29 === 28) themes.push(planning)
  if (seed % 13 === 9) themes.push(carrying)
  if (seed % 14 === 6) themes.push(overruling)
  if (seed % 16 === 3) themes.push(inOutage)
  if (seed % 31 === 12) themes.push(onPaper)
  if (seed % 11 === 0) themes.push(stopping)
  if (seed % 17 === 13 || seed % 17 === 7) themes.push(rounds)
  if (seed % 9 === 4) themes.push(appointing)
  if (seed % 37 === 20) themes.push(inviting, onPaper, appointing)
  if (seed % 16 === 15) themes.push(inheriting)
  if (seed % 20 === 12) themes.push(correcting)
  if (seed % 12 === 7) themes.push(findingByName)
  const isDivided = seed % 3 === 0
  if (isDivided) themes.push(volumes)
  const choices = (moves) =>
    Object.entries(moves).map(([name, { weight = 1 }]) => ({
      name,
      weight: weight * d.of(0.2, 1, 1, 2),
    }))
  const tables = themes.map(choices)
  const reads = choices(reading)
  const nameFrom = (table) => d.pick(table, ({ weight }) => weight).name
  const waiting = d.of(0.02, 0.05, 0.1)
  const steps = times(STEPS_PER_THEME * themes.length, () => {
    if (d.chance(waiting)) return ['wait']
    if (d.chance(0.01)) return ['restart']
    const one = () => nameFrom(d.chance(0.25) ? reads : d.of(...tables))
    const several = d.chance(0.05) ? times(2 + d.below(4), one).filter(isCall) : []
    return several.length > 0 ? several : [one()]
  })
  if (isDivided) steps[0] = ['tiny volumes']
  const protocol = d.chance(0.25) ? 2 : NEWEST_PROTOCOL
  if (protocol === 2) {
    // Another proposal may be in the way of the first attempt.
    for (const share of [0.3, 0.5, 0.7]) steps[Math.floor(share * steps.length)] = ['upgrade']
  }
  return { seed, protocol, steps }
}

const OTHER_MOVES = {
  wait,
  upgrade,
  restart(s) {
    s.log.push('the follower restarts')
    s.replicas.restartFollower()
  },
}

/** A step is one move, or several calls that share a block. */
function take(s, d, names) {
  try {
    if (isCall(names[0])) s.block(names.map((name) => draftOf(s, d, name)))
    else (OTHER_MOVES[names[0]] ?? MOVES[names[0]])(s, d)
  } catch (error) {
    if (error !== NOTHING) throw error
  }
}

/** Plays the steps with these numbers. Returns what each did, and the finding if there is one. */
export function play({ seed, protocol, steps }, tally, keep = [...steps.keys()]) {
  const s = new Scene(protocol, tally)
  const played = []
  try {
    setUp(s, new Draw(`setup ${seed}`))
    for (const step of keep) {
      s.begin(step)
      played.push({ step, names: steps[step], log: s.log })
      take(s, new Draw(`step ${seed} ${step}`), steps[step])
      s.checks.permitsAgain()
    }
    return { scene: s, played }
  } catch (error) {
    if (error instanceof Finding) return { scene: s, played, finding: error }
    throw new Error(`the fuzzer itself failed at seed ${seed}, step ${s.step}`, { cause: error })
  }
}
