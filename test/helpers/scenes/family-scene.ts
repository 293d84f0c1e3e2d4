// A patient with a chart, three relatives and two officers, under the delays of a production network.
import { recoveryDelay } from '../../../contracts/charts/tables.ts'
import { NO_END } from '../../../primitives/calls/directives/directives.ts'
import { DAY_MS } from '../worlds/chart-world.ts'
import { ConsentWorld, keysOf, person, ruleOf, tagged } from '../worlds/consent-world.ts'
import { signerOf } from '../contract-world.ts'

export const HOUR_MS = 3_600_000n
export const FAMILY = { capacity: 'guardian', purpose: 'FAMRQT' }
export const ACCESS = { kind: 'access', value: {} }
export const TAKEOVER = { kind: 'takeover', value: {} }
export const RECOVERY = { kind: 'recovery', value: keysOf('new wallet') }
export const HANDOVER = { ...RECOVERY, kind: 'handover' }

export function familyScene(world = new ConsentWorld()) {
  world.state.delete(recoveryDelay.keyOf())
  world.store(['lab', { name: 'topic', tags: ['topic'] }])
  const subject = world.patient.account
  const kin = ['a', 'b', 'c'].map((name) => world.enroll(2, 'patient', name))
  const send = (by, call, args = {}) => world.send(by, 'guardians', call, args)
  const name = (guardians = kin, threshold = 2) => {
    const delays = { accessDelayMs: HOUR_MS, recoveryDelayMs: DAY_MS }
    const accounts = guardians.map(({ account }) => account)
    const circle = { guardians: accounts, threshold, ...delays, confidentialityMax: 'N' }
    return send(world.patient, 'name', { seq: ++world.patient.seq, circle }).code
  }
  const appoint = ({ account: representative }) =>
    send(world.patient, 'appoint', { seq: ++world.patient.seq, representative, until: NO_END })
  const approve = (by, { id }) => send(by, 'approve', { petition: id }).code
  /** The first starts the petition, and the others approve. */
  const petition = ([first, ...others], aim) => {
    const started = send(first, 'petition', { subject, aim })
    for (const by of others) approve(by, started)
    return started
  }
  const complete = ({ id }) => send(world.hospital, 'complete', { petition: id }).code
  const suspend = ({ account }, member = 1) =>
    world.call(world.institution(member), 'identity', 'suspend', { account }).code
  const resume = ({ account }, member = 1, without = []) =>
    world.call(world.institution(member), 'identity', 'resume', { account, without }).code
  const addKey = (by, label) => {
    const key = { kind: 'sign', value: keysOf(label).signKey }
    world.call(by, 'identity', 'addKey', { seq: ++by.seq, key })
    return key
  }
  const refuse = (actor, by = world.patient) =>
    world.direct([ruleOf('deny', { actors: [person(actor)], filters: [tagged('topic')] })], { by })
  const officers = ['privacy-officer', 'administrator'].map((role) => world.staff(role, role, 1))
  const recovered = { account: subject, signer: signerOf('new wallet'), seq: 100n }
  const calls = {
    send,
    name,
    appoint,
    petition,
    approve,
    complete,
    suspend,
    resume,
    addKey,
    refuse,
  }
  return { world, subject, kin, officers, recovered, ...calls }
}
