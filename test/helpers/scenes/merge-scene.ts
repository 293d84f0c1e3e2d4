// Patient accounts of one hospital that each hold the same three records, under an open implicit policy.
import { mergeRowOf } from '../../../contracts/identity/merges/tables.ts'
import { homeOf, mergedWith } from '../../../node/charts/merged-accounts.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { DEFAULT_PARAMETERS } from '../../../primitives/genesis.ts'
import { policyInForce } from '../../../contracts/policy/in-force.ts'
import { formatPolicyFile } from '../../../primitives/policy/policy-file.ts'
import { keysOf, person, ruleOf, tagged, termsOf } from '../worlds/consent-world.ts'
import { signerOf } from '../contract-world.ts'
import { enactIn } from '../worlds/policy.ts'
import { SearchWorld } from '../worlds/search-world.ts'

export function mergeScene() {
  const world = new SearchWorld()
  const { policy } = policyInForce(world.reader, DEFAULT_PARAMETERS)
  enactIn(world, formatPolicyFile({ ...policy, implicit: 'basic-normal' }))
  const send = (by, call, args) => world.send(by, 'identity', call, args).code
  const names = new Map()
  const claim = ({ account, name }) => send(world.hospital, 'claim', { account, ...keysOf(name) })

  /** Its record `topic` has a tag that no other account shares. */
  function unclaimed(name) {
    const sealKey = world.fresh()
    const { id: account } = world.send(world.hospital, 'identity', 'enrollUnclaimed', { sealKey })
    const entries = [
      'lab',
      { name: 'topic', tags: [name] },
      { name: 'secret', confidentiality: 'R' },
    ]
    world.store(entries, { subject: account })
    names.set(toHex(account), name)
    return { name, account, signer: signerOf(name), seq: 0n }
  }
  function claimed(name) {
    const patient = unclaimed(name)
    claim(patient)
    return patient
  }
  const revisionOf = ({ account }) => mergeRowOf(world.reader, account).revision
  const onPair =
    (call) =>
    (from, into, by = world.hospital) =>
      send(by, call, { from: from.account, into: into.account })
  const [merge, unmerge] = ['merge', 'unmerge'].map(onPair)
  const answer = (by, { account: other }, agrees = true, revision = revisionOf(by)) =>
    send(by, 'answerMerge', { revision, other, agrees })
  function direct(patient, rules, { by = patient, replaces = null, ...changes } = {}) {
    const args = {
      seq: ++by.seq,
      patient: patient.account,
      replaces,
      terms: termsOf(rules, changes),
    }
    return { id: world.send(by, 'consent', 'direct', args).id, version: 1 }
  }
  function declare({ account: subject }, by = world.doctor) {
    const { id: emergency } = world.send(by, 'emergency', 'declare', { subject })
    world.send(by, 'emergency', 'extend', { emergency })
  }
  return {
    ...{ world, send, claim, unclaimed, claimed, merge, unmerge, answer, direct, declare },
    mergeAgreed: (a, b) => [merge(a, b), answer(a, b), answer(b, a)],
    refuseTopic: (patient, whom = world.doctor, changes = {}) =>
      direct(
        patient,
        [ruleOf('deny', { actors: [person(whom)], filters: [tagged(patient.name)] })],
        changes,
      ),
    revoke: (by, { id }) => world.send(by, 'consent', 'revoke', { seq: ++by.seq, consent: id }),
    reads: ({ account: subject }, by = world.doctor, changes = {}) =>
      String(world.reads(by, { subject, ...changes })),
    /** Where the new records go that are sent for this account. */
    home: ({ account }) =>
      names.get(toHex(homeOf(world.reader, account, mergedWith(world.reader, account)) ?? account)),
    group: ({ account }) =>
      mergedWith(world.reader, account)
        .map((id) => names.get(toHex(id)))
        .join(''),
  }
}
