// The `trials` contract: who may call it, and in which order.
import t from 'tap'
import { readerOf } from '../../../contracts/index.ts'
import { writerOf } from '../../../contracts/runtime/table.ts'
import * as tables from '../../../contracts/trials/tables.ts'
import { TRIAL_LIMITS, trialId, trialKeys } from '../../../primitives/calls/trials.ts'
import { encode } from '../../../primitives/codec.ts'
import { bytes32, ContractWorld } from '../../helpers/contract-world.ts'
import { voteForProtocol3 } from '../../helpers/worlds/protocol-vote.ts'

const SPONSOR = 4
const SITE = 1
const OTHER_SITE = 2
const OUTSIDER = 3
const [seed, participant, slot] = ['seed', 'participant', 'slot'].map(bytes32)
const trial = trialId(SPONSOR, seed)
const hashes = { protocol: bytes32('p'), primary: bytes32('1'), secondary: bytes32('2') }
const sites = [SITE, OTHER_SITE]
const USUAL = {
  register: [SPONSOR, { seed, ...hashes, sites, windowDays: 7 }],
  amend: [SPONSOR, { trial, version: 2, ...hashes, sites }],
  consent: [SITE, { trial, participant, version: 1, consent: bytes32('consent') }],
  withdraw: [SITE, { trial, participant }],
  entry: [SITE, { trial, participant, slot, revision: 1, commitment: bytes32('entry') }],
  lock: [SPONSOR, { trial }],
  results: [SPONSOR, { trial, number: 1, results: bytes32('results') }],
}

function after(...steps) {
  const world = new ContractWorld(4, undefined, 2)
  const send = (name, changes = {}, by = USUAL[name][0]) => {
    const actor = typeof by === 'number' ? world.institution(by) : by
    return world.call(actor, 'trials', name, { ...USUAL[name][1], ...changes }).code
  }
  for (const step of steps) if (send(step) !== 'OK') throw new Error(`${step} failed`)
  return { world, send, get: readerOf(world.state).get }
}

t.test('nothing happens before registration, or on protocol 1', async (t) => {
  const { send } = after()
  for (const name of Object.keys(USUAL).slice(1)) t.equal(send(name), 'TRIAL_UNKNOWN', name)
  const old = new ContractWorld()
  const { code } = old.call(old.institution(SPONSOR), 'trials', 'register', USUAL.register[1])
  t.equal(code, 'CONTRACT_UNKNOWN')
})

t.test('registration checks its terms, and lists the trial once for each party', async (t) => {
  const { send, get } = after()
  for (const terms of [{ sites: [9] }, { sites: [1, 1] }, { windowDays: 0 }, { windowDays: 366 }])
    t.equal(send('register', terms), 'TRIAL_TERMS_INVALID')
  t.equal(send('register', { sites: [SITE, SPONSOR] }), 'OK')
  t.equal(send('register'), 'TRIAL_EXISTS')
  t.equal(send('amend'), 'TRIAL_TERMS_INVALID', 'a site cannot be dropped')
  t.equal(send('amend', { sites: [...sites, SPONSOR] }), 'OK')
  const counts = [1, 2, 3, 4].map((member) => get(tables.memberCounts, member))
  t.strictSame(counts, [1, 1, undefined, 1])
  t.same(get(tables.memberTrials, OTHER_SITE, 1), trial)
  t.equal(send('register', {}, OUTSIDER), 'OK', "another sponsor's seed gives another trial")
})

t.test('only the institution that holds the part may call', async (t) => {
  const { world, send } = after('register', 'consent')
  for (const [name, [member]] of Object.entries(USUAL)) {
    const staff = world.enroll(member, 'researcher', name)
    t.equal(send(name, {}, staff), 'TRIAL_CALLER_INVALID', name)
    if (name !== 'register')
      t.equal(send(name, {}, member === SITE ? SPONSOR : SITE), 'TRIAL_CALLER_INVALID', name)
  }
  for (const name of ['consent', 'withdraw', 'entry'])
    t.equal(send(name, {}, OTHER_SITE), 'PARTICIPANT_UNKNOWN', name)
})

t.test('an entry needs consent to the current version, and the next revision', async (t) => {
  const { world, send, get } = after('register')
  t.equal(send('entry'), 'PARTICIPANT_UNKNOWN')
  t.equal(send('consent'), 'OK')
  const enrolledMs = world.timeMs
  t.equal(send('consent'), 'TRIAL_OUT_OF_TURN')
  t.equal(send('entry'), 'OK')
  const enteredMs = world.timeMs
  t.equal(send('amend', { version: 3 }), 'TRIAL_OUT_OF_TURN')
  t.equal(send('amend'), 'OK')
  t.equal(send('entry', { revision: 2 }), 'PARTICIPANT_CONSENT_OUTDATED')
  t.equal(send('consent', { participant: bytes32('new') }), 'TRIAL_OUT_OF_TURN')
  t.equal(send('consent', { version: 2 }), 'OK')
  for (const revision of [1, 3]) t.equal(send('entry', { revision }), 'TRIAL_OUT_OF_TURN')
  t.equal(send('entry', { revision: 2, commitment: bytes32('edit') }), 'OK')
  t.match(get(tables.entries, trial, 1), { revision: 1, participant: 1, timeMs: enteredMs })
  t.match(get(tables.participants, trial, participant), { number: 1, version: 2, enrolledMs })
  t.match(get(tables.trials, trial), { participants: 1, entries: 2, version: 2 })
  t.equal(get(tables.versions, trial, 2).participants, 1)
})

t.test('a withdrawal is final', async (t) => {
  const { send, get } = after('register', 'consent', 'withdraw')
  for (const name of ['entry', 'consent', 'withdraw']) t.equal(send(name), 'PARTICIPANT_WITHDRAWN')
  t.equal(send('withdraw', { participant: bytes32('nobody') }), 'PARTICIPANT_UNKNOWN')
  t.equal(get(tables.trials, trial).withdrawn, 1)
})

t.test('the lock ends all but withdrawals and results', async (t) => {
  const { send } = after('register', 'consent')
  t.equal(send('results'), 'TRIAL_NOT_LOCKED')
  t.equal(send('lock'), 'OK')
  for (const name of ['amend', 'consent', 'entry', 'lock']) t.equal(send(name), 'TRIAL_LOCKED')
  t.strictSame([send('withdraw'), send('results')], ['OK', 'OK'])
  t.equal(send('results'), 'TRIAL_OUT_OF_TURN')
})

t.test('versions, entries and results are bounded', async (t) => {
  const { world, send, get } = after('register', 'consent')
  const full = { entries: TRIAL_LIMITS.entriesMax, version: 64, results: 64 }
  const set = (changes) => {
    const row = { ...get(tables.trials, trial), ...changes }
    world.state.put(tables.trials.keyOf(trial), encode(tables.trials.value, row))
  }
  set({ entries: full.entries })
  t.equal(send('entry'), 'TRIAL_FULL')
  set(full)
  t.equal(send('amend', { version: 65 }), 'TRIAL_FULL')
  send('lock')
  t.equal(send('results', { number: 65 }), 'TRIAL_FULL')
})

t.test("from protocol 3 on, no site can use up another's share of the entries", async (t) => {
  const { world, send, get } = after('register', 'consent')
  const { put } = writerOf(world.state)
  const setTotal = (entries) =>
    put(tables.trials, [trial], { ...get(tables.trials, trial), entries })
  let forms = 0
  const enter = (site, version = 1) => {
    const own = { participant: bytes32(`participant of ${site}`) }
    send('consent', { ...own, version }, site)
    return send('entry', { ...own, slot: bytes32(`form ${forms++}`) }, site)
  }
  setTotal(50_000)
  t.equal(enter(OTHER_SITE), 'TRIAL_FULL', 'protocol 2 keeps its result')
  voteForProtocol3(world)
  t.equal(enter(OTHER_SITE), 'OK')
  t.match(get(tables.entries, trial, 50_001), { site: OTHER_SITE })

  setTotal(49_999)
  put(tables.siteEntries, [trial, SITE], 49_998)
  t.same([enter(SITE), enter(SITE)], ['OK', 'TRIAL_FULL'], 'a large site may fill the trial')
  put(tables.siteEntries, [trial, OTHER_SITE], 24_999)
  t.same([enter(OTHER_SITE), enter(OTHER_SITE)], ['OK', 'TRIAL_FULL'])

  t.equal(send('amend', { sites: [...sites, OUTSIDER] }), 'OK')
  t.equal(enter(OUTSIDER, 2), 'OK', 'a site that joins a full trial has a share too')
  put(tables.siteEntries, [trial, OUTSIDER], 16_665)
  t.same([enter(OUTSIDER, 2), enter(OUTSIDER, 2)], ['OK', 'TRIAL_FULL'])
})

t.test("the keys that clients prove are the tables' keys", async (t) => {
  const parts = {
    trials: [trial],
    versions: [trial, 2],
    participants: [trial, participant],
    entries: [trial, 3],
    slots: [trial, participant, slot],
    results: [trial, 4],
    memberCounts: [5],
    memberTrials: [5, 6],
    siteEntries: [trial, 7],
  }
  for (const [name, table] of Object.entries(tables))
    t.same(trialKeys[name](...parts[name]), table.keyOf(...parts[name]), name)
})
