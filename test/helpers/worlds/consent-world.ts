// A chart world with directives, a licensed physician, family and officers.
import { annotationsOf } from '../../../contracts/index.ts'
import { recheckEntries } from '../../../contracts/access/chart-decision.ts'
import { NO_END } from '../../../primitives/calls/directives/directives.ts'
import { explanation } from '../../../primitives/calls/explanations.ts'
import { LICENCES, ROLES } from '../../../primitives/calls/index.ts'
import { decode } from '../../../primitives/codec.ts'
import { ed25519KeyId } from '../../../primitives/signature.ts'
import { ChartWorld, DAY_MS } from './chart-world.ts'
import { bytes32, signerOf, tagOf } from '../contract-world.ts'

export const ruleOf = (effect, changes = {}) => ({
  parent: 0,
  effect,
  from: 0n,
  until: NO_END,
  actors: [],
  actions: [],
  purposes: [],
  localPurposes: [],
  labels: null,
  filters: [],
  ...changes,
})

const EMPTY = { levels: [], classes: [], kinds: [], tags: [], doubtful: [] }
export const levels = (...list) => ({ ...EMPTY, levels: list })
export const tagged = (name, kind = 'type') => ({ ...EMPTY, kinds: [kind], tags: [tagOf(name)] })
export const person = ({ account }) => ({ kind: 'account', value: account })
export const termsOf = (rules, changes = {}) => ({
  active: true,
  exclusive: false,
  document: null,
  rules,
  ...changes,
})

export const keysOf = (label) => ({
  signKey: ed25519KeyId(signerOf(label).publicKey),
  sealKey: bytes32(`seal ${label}`),
})

export class ConsentWorld extends ChartWorld {
  names = []

  constructor(genesis = {}) {
    super(genesis)
    this.certify(2, this.doctor.account, 'licence', LICENCES.active, this.timeMs + 365n * DAY_MS)
  }

  staff(label, role = 'physician', member = 2) {
    const actor = this.enroll(member, 'clinician', label)
    const until = this.timeMs + 365n * DAY_MS
    this.certify(member, actor.account, 'role', ROLES[role], until)
    this.certify(member, actor.account, 'licence', LICENCES.active, until)
    return actor
  }

  store(entries, changes) {
    this.names.push(...entries.map((each) => each.name ?? each))
    return super.store(entries, changes)
  }

  /** Returns the receipt's code and the transaction's id. */
  send(actor, contract, call, args) {
    const { code, tx } = this.call(actor, contract, call, args)
    return { code, id: tx }
  }

  direct(rules, { by = this.patient, replaces = null, ...changes } = {}) {
    const terms = termsOf(rules, changes)
    const patient = this.patient.account
    return this.send(by, 'consent', 'direct', { seq: ++by.seq, patient, replaces, terms })
  }

  liftLimits(consent, by = this.patient) {
    return this.send(by, 'consent', 'liftLimits', { seq: ++by.seq, patient: by.account, consent })
  }

  /** The names of the entries that a chart request opens, or 'deny'. */
  reads(actor = this.doctor, changes = {}) {
    const outcome = this.ask(actor, changes)
    return outcome.decision.decision === 'deny' ? 'deny' : this.named(outcome, this.names)
  }

  explain({ receipt }) {
    return decode(explanation, annotationsOf(receipt)[0].value)
  }

  recheck({ decision, opened }) {
    return recheckEntries(this.state, decision, opened, this.timeMs)
  }

  wait(ms) {
    this.block([], ms)
  }
}
