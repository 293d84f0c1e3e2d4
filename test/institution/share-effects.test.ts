// Which changes of members are refused, and which only warn, because of the key shares.
import t from 'tap'
import { NO_TERMS } from '../../institution/core/preflight.ts'
import { checkShares, losingMembers } from '../../institution/core/share-check.ts'
import { changeEffects, NO_EFFECTS, waiverEffects } from '../../institution/core/share-effects.ts'
import { SteleError } from '../../primitives/error.ts'

const key = (byte) => new Uint8Array(32).fill(byte)
const replace = { kind: 'replace', value: { old: 3 } }
const remove = (member) => ({ kind: 'remove', value: { member } })
const rotate = (byte) => ({ kind: 'rotateNode', value: { node: 3, attestationKey: key(byte) } })
const PLANNED = { isPlanned: true, successor: null }
const RUNNING = { custodianRunning: true }
const RECOVERING = { recovery: { until: 2 } }

/** Member 1 keeps seven packs that need node 3, and its custodian is stopped. */
function situation({
  protocol = 4,
  voters = [1, 2, 3, 4],
  group,
  keeper,
  custody,
  ...membership
} = {}) {
  return {
    nowMs: 1,
    membership: {
      asOf: { height: 9 },
      activations: [{ contract: 'membership', version: protocol, height: 1 }],
      members: voters.map((member) => ({ member, node: member })),
      nodes: voters.map((node) => ({ node, attestationKey: '07'.repeat(32) })),
      ...membership,
    },
    custody: {
      voters,
      answering: voters,
      checking: [],
      successions: [],
      groups: [
        { custodian: 1, packs: 7, threshold: 3, holders: voters, live: [1, 2, 3], ...group },
      ],
      members: [{ member: 1, present: true, custodianRunning: false, recovery: null, ...keeper }],
      ...custody,
    },
  }
}

const effects = (change, given, terms = NO_TERMS) => changeEffects(change, terms, situation(given))
const texts = ({ losses }) => losses.map(({ text }) => text).join()
const loss = (...args) => texts(effects(...args))

t.test(
  'a change that takes a needed holder is a loss, unless a custodian will repair',
  async (t) => {
    for (const change of [replace, remove(3), rotate(8)]) {
      t.match(loss(change), /^7 packs of member 1 .* not running/)
      t.equal(loss(change, { keeper: RUNNING }), '')
      t.match(effects(change, { keeper: RUNNING }).risks, [/^7 packs .* too few holders.* hours/])
      t.equal(loss(change, { group: { live: [1, 2, 3, 4] } }), '')
      t.equal(loss(change, { group: { lost: true } }), '')
    }
    t.same(effects(rotate(7)), NO_EFFECTS, 'a node that keeps its attestation key keeps its shares')
    t.same(effects({ kind: 'add', value: {} }), NO_EFFECTS)
    t.match(effects(replace, { custody: { checking: [1], groups: [] } }).risks, [/still checking/])
  },
)

t.test('a custodian that leaves or lacks the keys repairs nothing', async (t) => {
  const keeper = RUNNING
  t.match(loss(remove(1), { keeper }), /no custodian would be left/)
  t.match(effects(remove(1), { group: { live: [1, 2, 3, 4] } }).risks, [/name a successor/])
  t.match(loss(replace, { keeper: { present: false } }), /first name its successor/)
  t.match(loss(replace, { keeper: { ...RUNNING, ...RECOVERING } }), /still recovering/)
  const group = { inherited: true }
  t.match(loss(replace, { keeper, group: { ...group, holders: [1, 2, 3, 9] } }), /succession/)
  t.match(loss(replace, { keeper, group, successions: [{ successor: 1 }] }), /succession/)
  t.equal(loss(replace, { keeper, group }), '', 'a successor that has dealt them has their keys')
})

t.test('one lost machine can be replaced, and a small network is only warned', async (t) => {
  t.equal(loss(replace, { keeper: RECOVERING, group: { live: [1, 2, 4] } }), '')
  const small = { voters: [1, 2, 3], group: { live: [1, 2] } }
  t.equal(loss(replace, small), '')
  t.match(effects(replace, small).risks, [/only that custodian's folder/])
  t.match(loss(replace, { ...small, keeper: RECOVERING }), /still recovering/)
})

t.test('on protocol 5, a plan or new keys lose nothing while the node answers', async (t) => {
  const silent = { protocol: 5, custody: { answering: [1, 2, 4] } }
  t.same(effects(rotate(8), { protocol: 5 }), NO_EFFECTS)
  t.match(loss(rotate(8), { protocol: 5, group: { live: [1, 2] } }), /^7 packs/, 'a box waits')
  t.match(loss(rotate(8), silent), /not running/)
  t.equal(loss(replace, { protocol: 5 }, PLANNED), '')
  t.match(loss(replace, silent, PLANNED), /not running/)
})

t.test(
  "accepting a risk loses that member's packs, unless they are or will be dealt",
  async (t) => {
    const waive = (member, plan, group) => {
      const whole = { node: 3, member: 3, incoming: null, successor: null, waived: [], ...plan }
      return texts(waiverEffects(member, situation({ protocol: 5, plan: whole, group })))
    }
    t.match(waive(1), /^7 packs of member 1/)
    t.equal(waive(2), '')
    t.equal(waive(1, { incoming: 5 }, { holders: [1, 2, 3, 4, 5] }), '')
    const departure = { node: 1, member: 1, successor: 2 }
    t.equal(waive(1, departure), '')
    t.match(waive(1, { ...departure, waived: [2] }), /no custodian would be left/)
    t.match(waive(2, { ...departure, waived: [1] }), /no custodian would be left/)
  },
)

t.test('a node that is about to be replaced counts as gone', async (t) => {
  const voters = [1, 2, 3, 4, 5]
  const sound = { protocol: 5, voters, group: { threshold: 4, live: voters } }
  const nodes = [
    { node: 4, member: 4, role: 'voter' },
    { node: 6, member: 4, role: 'learner' },
  ]
  const waiting = { ...sound, nodes, underWay: { proposal: 'a', stage: 'swap', node: 6 } }
  t.equal(loss(remove(1), sound), '')
  t.match(loss(remove(1), waiting), /^7 packs/)
  t.equal(loss(remove(1), { ...waiting, plan: { proposal: 'a' } }), '')
})

t.test('the check fails closed, and waits for a holder that is catching up', async (t) => {
  const { membership, custody } = situation()
  async function refusedFor(callSigned, question) {
    const assess = (now) => changeEffects(replace, NO_TERMS, now)
    const { losses } = await checkShares(
      { callSigned, nowMs: () => 1 },
      { membership, assess, ...question },
    )
    return losingMembers(losses)
  }
  const failing = () => Promise.reject(new SteleError({ code: 'RPC_UNAVAILABLE', message: 'busy' }))
  t.same(await refusedFor(failing), [1, 2, 3, 4])
  t.same(await refusedFor(failing, { acceptLoss: [1, 2] }), [3, 4])
  t.same(await refusedFor(async () => ({ ...custody, groups: [], isPartial: true })), [1, 2, 3, 4])
  const answers = [custody, situation({ group: { live: [1, 2, 4] } }).custody]
  t.same(await refusedFor(async () => answers.shift(), { shouldSettle: true }), [])
})
