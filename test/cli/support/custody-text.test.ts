// Warnings before a change of members that would leave packs without enough holders.
import t from 'tap'
import { shareWarnings } from '../../../cli/support/custody-text.ts'

const key = (byte) => new Uint8Array(32).fill(byte)
const membership = {
  members: [1, 2, 3, 4].map((member) => ({ member, node: member })),
  nodes: [{ node: 3, attestationKey: '07'.repeat(32) }],
}
const replace = { kind: 'replace', value: { old: 3 } }
const remove = (member) => ({ kind: 'remove', value: { member } })
const rotate = (byte) => ({ kind: 'rotateNode', value: { node: 3, attestationKey: key(byte) } })

const warnings = (change, group = {}, member = {}) =>
  shareWarnings(change, membership, {
    checking: [],
    groups: [
      { custodian: 1, packs: 7, threshold: 3, live: [1, 2, 3], repairable: false, ...group },
    ],
    members: [{ member: 1, present: true, custodianRunning: false, ...member }],
  })

t.test('a change that takes a needed holder warns unless a custodian will repair', async (t) => {
  for (const change of [replace, remove(3), rotate(8)]) {
    t.match(warnings(change), [/^7 packs of member 1 .* not running/])
    t.same(warnings(change, {}, { custodianRunning: true }), [])
    t.same(warnings(change, { live: [1, 2, 3, 4] }), [])
  }
  t.match(warnings(replace, { repairable: true }, { custodianRunning: true }), [/not repaired/])
  t.match(warnings(replace, {}, { present: false }), [/lost for good/])
  t.same(warnings(rotate(7)), [], 'a node that keeps its attestation key keeps its shares')
  t.same(warnings({ kind: 'add', value: {} }), [])
})

t.test('a second change warns of the packs that the first has not reached', async (t) => {
  const running = { custodianRunning: true }
  const waiting = { holders: [1, 2, 3, 4], repairable: true }
  for (const change of [replace, remove(3), rotate(8)])
    t.match(warnings(change, waiting, running), [/^7 packs .* too few holders/])
  t.match(warnings(replace, { packs: 90_000 }, running), [/^90000 packs .* can take hours/])
  const unmapped = { checking: [1], groups: [], members: [] }
  t.match(shareWarnings(replace, membership, unmapped), [/still checking/])
})

t.test('the custodian of a member that leaves repairs nothing', async (t) => {
  const running = { custodianRunning: true }
  t.match(warnings(remove(1), {}, running), [/lost for good/])
  t.match(warnings(remove(1), { live: [1, 2, 3, 4] }, running), [/name a successor/])
})
