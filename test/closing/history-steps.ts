// One run of a history, on patients of its own. Both runs of a history plant the same words.
import assert from 'node:assert/strict'
import * as stele from '../../client/index.ts'
import { findOwnPatients } from '../../main/sdk/portal.ts'
import { eventually } from '../helpers/dev.ts'
import { obx, segment } from '../helpers/inputs/hl7v2.ts'
import { ORDINARY_CONSENT, refuse } from './closings.ts'
import * as facts from './facts.ts'
import { ownChart } from './readers.ts'
import { ingest, write } from './routes.ts'
import { wordOf, wordsIn } from './words.ts'

const ICD_10 = 'http://hl7.org/fhir/sid/icd-10'
/** Only the code tells the topic, so that a display which repeats the name closes nothing. */
const CODES = { hiv: 'B20', 'substance-use': 'F11.2', 'mental-health': 'F20.0', none: 'J45.0' }
const KINDS = {
  admission: 'visit',
  note: 'letter',
  result: 'result',
  diagnosis: 'problem',
  encounter: 'visit',
  prescription: 'prescription',
  observation: 'result',
  letter: 'letter',
}
/** HL7 times have whole seconds, and new care must be dated after her erasure. */
const AFTER_ERASURE_MS = 5_000
const ERASURE_MS_MAX = 120_000

export const wordOfStep = ({ seed, index }, { name }) => wordOf(seed, 'history', index, name)
const codeOf = ({ topic = 'none' }) => CODES[topic]
const conceptOf = (fact) => ({ coding: [{ system: ICD_10, code: codeOf(fact) }], text: fact.text })
const pathOf = ({ type, id }) => `${type}/${id}`

/** Each returns a message's type, and its segments after PV1. */
const MESSAGES = {
  admission: (fact) => ['ADT^A01', `PV2|||${codeOf(fact)}^${fact.text}^I10`],
  note: ({ id, text, time }) => [
    'MDM^T02',
    segment('TXA', { 2: 'PR', 4: facts.hl7Time(time), 12: id, 17: 'AU' }),
    obx('TX', text, { 1: '1', 3: 'PR^Progress note^L' }),
  ],
  result: ({ id, text, time, coding }) => [
    'ORU^R01',
    segment('OBR', { 1: '1', 3: id, 4: `${coding.code}^^LN`, 7: facts.hl7Time(time), 25: 'F' }),
    obx('ST', text, { 1: '1', 3: `${coding.code}^^LN`, 11: 'F' }),
  ],
}

/** Each returns the elements that it adds to a resource. */
const RESOURCES = {
  diagnosis: (fact) => ({ code: conceptOf(fact) }),
  encounter: (fact, cited) => ({
    status: 'finished',
    ...(cited ? { diagnosis: [{ condition: cited }] } : { reasonCode: [conceptOf(fact)] }),
  }),
  prescription: (_fact, cited) =>
    cited.display ? facts.citing({}, cited.reference, cited.display) : { reasonReference: [cited] },
  observation: (_fact, cited) =>
    cited.reference.startsWith('Encounter') ? { encounter: cited } : { basedOn: [cited] },
  letter: ({ text }, cited) => ({
    context: { encounter: [cited] },
    content: [{ attachment: { contentType: 'text/plain', data: btoa(text) } }],
  }),
}

export class Run {
  log = []
  #facts = new Map()
  #accounts = new Set()
  #messages = 0
  #isErased = false
  #hasClosed = false

  constructor(scene, history, doctor, side) {
    Object.assign(this, { scene, history, doctor, side })
  }

  async play(steps) {
    const { level = 'N', except } = this.history.sharing
    this.patient = await this.#enrol('her')
    this.account = this.patient.id
    const { client, tags } = this.patient
    const sharing = {
      effect: 'permit',
      actors: [{ member: 2 }],
      purposes: ['TREAT'],
      confidentialityMax: level,
      exceptions: except && [{ effect: 'deny', topics: [except] }],
    }
    const terms = stele.compileDirective(sharing, tags, Date.now())
    this.consent = (await stele.setDirective(client, terms)).consent
    if (steps.some(({ file, kind }) => file === 'stranger' || kind === 'move')) {
      const stranger = await this.#enrol('stranger')
      await stele.grantConsent(stranger.client, ORDINARY_CONSENT, stranger.tags)
    }
    for (const step of steps) {
      const answer = await (step.name === undefined ? this[step.kind](step) : this.#bring(step))
      const said = answer?.text?.match(/(?:MESSAGE|GATEWAY)_[A-Z_]+/)?.[0] ?? ''
      this.log.push(`run ${this.side}: ${JSON.stringify(step)} ${answer?.status ?? ''} ${said}`)
      assert.ok(this.#hasClosed || !answer?.isRefused, answer?.text)
    }
  }

  /** Every account that these patients have or had. */
  get accounts() {
    return [...this.#accounts]
  }

  resend({ of }) {
    return this.#send(this.#facts.get(of))
  }

  update({ of }) {
    const fact = this.#facts.get(of)
    fact.language = fact.language === 'en' ? 'en-GB' : 'en'
    return this.#send(fact)
  }

  delete({ of }) {
    this.#hasClosed = true
    return write(this.scene, 'DELETE', pathOf(this.#facts.get(of)))
  }

  merge() {
    return ingest(this.scene, facts.mergeOf(this.#file('her'), this.#file('duplicate').number))
  }

  move({ of }) {
    const visit = this.#facts.get(of)
    const from = this.#file(visit.file).number
    visit.file = visit.file === 'her' ? 'stranger' : 'her'
    return ingest(this.scene, facts.moveOf(this.#file(visit.file), from, visit.id))
  }

  /** She can erase only what her own chart has by then. */
  async erase({ of }) {
    this.#hasClosed = true
    const { type, word } = this.#facts.get(of)
    const records = (await ownChart(this))
      .filter(
        ({ descriptor, bytes }) => descriptor.resourceType === type && wordsIn(bytes).has(word),
      )
      .map(({ record }) => record)
    if (records.length > 0) await this.#settle(stele.eraseRecords(this.patient.client, records))
    return { status: `${records.length} erased` }
  }

  async eraseAll() {
    this.#hasClosed = true
    this.#isErased = true
    await this.#settle(stele.erasePatient(this.patient.client))
  }

  async refuse({ rule }) {
    this.#hasClosed = true
    await refuse(this.patient, rule)
  }

  refuseDoctor() {
    return this.refuse({ rule: { actors: [{ account: this.doctor.account.id }] } })
  }

  async stopSharing() {
    this.stopping ??= stele.revokeConsent(this.patient.client, this.consent)
    await this.stopping
  }

  /** In a hasty history, the next step may come before the custodian has learnt of the erasure. */
  async #settle(erasing) {
    const { erasures } = await erasing
    for (const { id } of this.history.isHasty ? [] : erasures) {
      const status = await stele.getErasureStatus(this.patient.client, id, {
        waitMs: ERASURE_MS_MAX,
      })
      assert.ok(status.complete, 'the erasure is carried out')
    }
  }

  #now() {
    return new Date(Date.now() + (this.#isErased ? AFTER_ERASURE_MS : 0)).toISOString()
  }

  #file(file) {
    const number = `H${this.history.index}${file}${this.side}`
    const person = wordOf(this.history.index, this.side, String(file === 'stranger'))
    return { number, given: `A${person.slice(3)}`, time: this.#now() }
  }

  async #enrol(file) {
    const patient = await this.scene.enrolPatient()
    const { id } = patient
    await this.scene.ok(1, 'PUT', `Patient/${id}`, { ...facts.patientOf(this.#file(file)), id })
    this.#accounts.add(id)
    return patient
  }

  async #bring(step) {
    const { id, ...planted } = facts.factOf(KINDS[step.kind], wordOfStep(this.history, step))
    const fact = { ...step, ...planted, step: step.kind, id: id + this.side, time: this.#now() }
    this.#facts.set(step.name, fact)
    // Her return is refused, with the advice to send it again, until the custodian has erased her.
    const answer = await eventually(
      () => this.#send(fact),
      ({ text }) => step.name !== 'return' || !text.includes('are being erased'),
    )
    if (step.file === 'duplicate' || step.name === 'return') await this.#findAccounts(step.file)
    return answer
  }

  /** An admission makes an account for a duplicate, and for a patient who returns. */
  async #findAccounts(file) {
    const { office, portal } = this.scene
    const found = await findOwnPatients(office, portal, this.#file(file).number)
    assert.ok(found.length > 0, 'the admission has made an account')
    for (const { account } of found) {
      if (file === 'her' && !this.#accounts.has(account)) this.account = account
      this.#accounts.add(account)
    }
  }

  #send(fact) {
    const cited = this.#facts.get(fact.of)
    if (fact.step in MESSAGES) {
      const visit = cited ?? fact
      const [type, ...rest] = MESSAGES[fact.step](fact)
      const segments = [facts.visitOf(visit.id, visit.time), ...rest]
      this.#messages += 1
      return ingest(
        this.scene,
        facts.messageOf(this.#file(visit.file), type, this.#messages, segments),
      )
    }
    const reference = cited && {
      reference: pathOf(cited),
      ...(fact.hasDisplay && { display: cited.text }),
    }
    return write(this.scene, 'PUT', pathOf(fact), {
      ...facts.resourceOf(
        { time: fact.time, providers: this.scene.providers },
        fact,
        `Patient/${this.account}`,
      ),
      ...RESOURCES[fact.step](fact, reference),
      meta: undefined,
      id: fact.id,
      language: fact.language,
    })
  }
}
