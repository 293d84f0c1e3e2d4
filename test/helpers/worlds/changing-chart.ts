// A chart with originals, files and drugs, whose records and readers' rights change at random.
import { ROLES } from '../../../primitives/calls/index.ts'
import { Draw, times } from '../../fuzz/draw.ts'
import { tagOf } from '../contract-world.ts'
import { DAY_MS } from './chart-world.ts'
import { ConsentWorld, person, ruleOf, tagged } from './consent-world.ts'

const TAGS = ['a', 'b', 'c']
const FILES = ['file', 'drug']
const FACTS = times(40, (at) => `fact ${at}`)

export class ChangingChart extends ConsentWorld {
  constructor(seed) {
    super()
    this.draw = new Draw(`changing chart ${seed}`)
    this.rescuer = this.staff('rescuer')
    this.parent = this.enroll(1, 'patient', 'parent')
    if (seed % 2 === 1) this.divide()
    this.consent = this.grant()
    this.store(FACTS.map((name) => this.#fact(name)))
    this.store(FILES.map((name) => ({ ...this.#labelled(name), is: name })))
    const declaration = { subject: this.patient.account }
    this.emergency = this.send(this.rescuer, 'emergency', 'declare', declaration).id
    this.send(this.patient, 'guardians', 'appoint', {
      seq: ++this.patient.seq,
      representative: this.parent.account,
      until: this.timeMs + DAY_MS,
    })
  }

  /** Each reader, with what her request must say. */
  get readers() {
    return {
      doctor: [this.doctor, {}],
      rescuer: [this.rescuer, { purpose: 'BTG', capacity: 'emergency' }],
      parent: [this.parent, { purpose: 'PWATRNY', capacity: 'guardian' }],
    }
  }

  #labelled(name) {
    const { draw } = this
    const confidentiality = draw.chance(0.9) ? 'N' : draw.of('R', 'V')
    return { name, tags: draw.some(TAGS, 0.2), confidentiality, summary: draw.chance(0.3) }
  }

  #fact(name = this.draw.of(...FACTS)) {
    return { ...this.#labelled(name), cites: this.draw.some(FILES, 0.1) }
  }

  #charts(call, args, actor = this.hospital) {
    this.send(actor, 'charts', call, { subject: this.patient.account, ...args })
  }

  #refuse(changes) {
    const { draw } = this
    const actors = [person(draw.of(this.doctor, this.doctor, this.parent))]
    this.direct([ruleOf('deny', { actors, labels: tagged(draw.of(...TAGS)), ...changes })])
  }

  /** The changes by name. A refusal may begin, and a role may end, within the next seconds. */
  changes = {
    message: () => {
      const made = [...new Set(times(3, () => this.draw.of(...FACTS)))]
      const original = { ...this.#labelled(`message ${this.height}`), made }
      this.store([...made.map((name) => this.#fact(name)), original])
    },
    relabel: () => {
      const labels = this.labels([{ ...this.#fact(), confidentiality: this.draw.of('N', 'R') }])
      this.#charts('relabel', { revision: this.revision, labels })
    },
    withdraw: () => {
      const records = [this.recordId(this.draw.of(...FACTS))]
      this.#charts('withdraw', { records, reason: 'duplicate' })
    },
    erase: () =>
      this.#charts('erase', { records: [this.recordId(this.draw.of(...FACTS))] }, this.patient),
    revoke: () => {
      this.revoke(this.consent)
      this.consent = this.grant({ confidentialityMax: this.draw.of('N', 'R') })
    },
    grant: () =>
      this.grant({ confidentialityMax: 'V', requires: [[tagOf(this.draw.of(...TAGS))]] }),
    refuse: () => this.#refuse(),
    refuseSoon: () => this.#refuse({ from: this.timeMs + 500n }),
    endRoleSoon: () =>
      this.certify(2, this.doctor.account, 'role', ROLES.physician, this.timeMs + 500n),
    extend: () => this.send(this.rescuer, 'emergency', 'extend', { emergency: this.emergency }),
  }
}
