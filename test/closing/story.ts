// The steps of one case, on a patient of its own, and what each reader must and must not see.
//
// Three facts carry words: the one that is closed, a sibling that arrives with it, and an allergy
// that was in the chart before. The last two are controls, which stay open unless the closing
// reaches them. A step notes its faults and goes on, so that one fault hides no other.
import assert from 'node:assert/strict'
import { setEmergencyChoices } from '../../client/actions/emergency/emergency-choices.ts'
import * as stele from '../../client/index.ts'
import { DAY_MS } from '../../primitives/time.ts'
import { CLOSINGS, granteesOf, ORDINARY_CONSENT } from './closings.ts'
import { factOf, oruOf, patientOf, resourceOf } from './facts.ts'
import { markOf } from './news.ts'
import { newAccountsOf, ownChart, READERS } from './readers.ts'
import { ingest, ROUTES } from './routes.ts'
import { wordOf, wordsIn } from './words.ts'

const FIRST_DAY_MS = Date.parse('1990-01-01T09:00:00Z')
const VOLUME_BYTES = 256
const ORIGINAL = /"contentType":"(?:x-application\/hl7|application\/xml)/
/** A warning, or a count that is not zero. */
const TOLD = /(?:erased|erasure|withdrawn)(?!\w*":\s*0)|"(?:leftOut|skippedPatients)":[1-9]/i

export class Story {
  faults = []
  /** A step has thrown, so the later ones are left out. */
  isBroken = false
  isClosed = false
  wasSentAgain = false
  /** The records that held any of the words on arrival, and those that held the closed fact's. */
  records = []
  holders = []

  constructor(scene, plan, doctor) {
    const { seed, index, kind, siblingKind } = plan
    const word = (name) => wordOf(seed, index, name)
    this.scene = scene
    this.providers = scene.providers
    this.plan = plan
    this.doctor = doctor
    this.index = index
    this.route = ROUTES[plan.route]
    this.closing = CLOSINGS[plan.closing]
    this.number = `M${index}`
    this.given = `A${word('name').slice(3)}`
    this.time = new Date(FIRST_DAY_MS + index * DAY_MS).toISOString()
    this.isSensitive = this.closing.needs === 'topic'
    this.erasesChart = this.closing.destroys === true && this.closing.reach === 'chart'
    this.fact = factOf(kind, word('fact'), { isSensitive: this.isSensitive })
    this.allergy = factOf('allergy', word('allergy'))
    this.newResult = factOf('result', word('new care'))
    this.newTest = factOf('result', word('new test'), { isSibling: true })
    const siblings = siblingKind ? [factOf(siblingKind, word('sibling'), { isSibling: true })] : []
    this.facts = [this.fact, ...siblings]
    this.controls = [...siblings, this.allergy]
  }

  get closedFacts() {
    if (!this.isClosed) return []
    const { reach } = this.closing
    const isReached = ({ type }) =>
      reach === 'chart' || (reach === 'type' && type === this.fact.type)
    return [this.fact, ...this.controls.filter(isReached)]
  }

  binds({ party }) {
    // A gateway makes only 120 health links in a minute.
    return this.closing.binds.includes(party) && (party !== 'link' || this.index % 2 === 0)
  }

  async enrol() {
    const { scene, isSensitive } = this
    this.patient = await scene.enrolPatient()
    const { id, client, tags } = this.patient
    this.account = id
    const url = `Patient/${id}`
    const entry = [
      { resource: { ...patientOf(this), id }, request: { method: 'PUT', url } },
      {
        resource: resourceOf(this, this.allergy, url),
        request: { method: 'POST', url: this.allergy.type },
      },
    ]
    await scene.ok(1, 'POST', '', { resourceType: 'Bundle', type: 'transaction', entry })
    // Otherwise a level would not close a current prescription to break-glass.
    if (this.fact.kind === 'prescription')
      await setEmergencyChoices(client, { currentAllowed: false })
    if (this.plan.hasVolumes) {
      // In a large chart, an original and its records can lie in different volumes.
      const args = { subject: this.patient.subject, volumeBytes: VOLUME_BYTES }
      await stele.sendAndWait(scene.hospital, { contract: 'charts', call: 'advanceIndex', args })
    }
    const choices = { ...ORDINARY_CONSENT, ...(isSensitive && { confidentialityMax: 'V' }) }
    const granting = granteesOf(scene).map(async (grantee) => {
      const { consent } = await stele.grantConsent(client, { ...choices, grantee }, tags)
      return { grantee, consent }
    })
    this.consents = await Promise.all(granting)
    if (!this.binds({ party: 'application' })) return
    const topics = isSensitive ? ['hiv'] : []
    this.application = await scene.connectApplication(this.patient, 'patient/*.rs', topics)
  }

  /** Sends the facts, and finds their records in the patient's own view of her chart. */
  async plant() {
    if (this.closing.isBeforehand) await this.close()
    if (this.doctor) this.heightBeforeFacts = (await markOf(this, 0)).height
    const answers = await this.route.send(this.scene, this, 0)
    const chart = (await ownChart(this)).map((hit) => ({
      hit,
      type: hit.descriptor.resourceType,
      record: stele.toHex(hit.record),
      text: Buffer.from(hit.bytes).toString(),
      words: wordsIn(hit.bytes),
    }))
    this.records = chart.filter(({ words }) => words.size > 0)
    this.holders = chart.filter(({ words }) => words.has(this.fact.word))
    const isForbidden = this.isClosed && this.closing.destroys
    for (const fact of isForbidden ? this.controls : [this.fact, ...this.controls]) {
      const found = chart
        .filter(({ type, text }) => type === fact.type && !ORIGINAL.test(text))
        .filter(({ words, text }) => words.has(fact.word) || text.includes(fact.id))
      const said = answers.map(({ text }) => text).join(' ')
      assert.equal(found.length, 1, `${this.#nameOf(fact)} has ${found.length} records: ${said}`)
      fact.record = found[0].record
      fact.date = found[0].hit.descriptor.date
      // The word is only in the Binary or the Medication that the record cites.
      fact.isInPart = !found[0].words.has(fact.word)
    }
  }

  async close() {
    await this.closing.close(this.scene, this)
    await this.route.afterClosing?.(this.scene, this)
    this.isClosed = true
  }

  async look(when, names = Object.keys(READERS)) {
    for (const name of names.filter((each) => this.binds(READERS[each])))
      this.judge(when, name, READERS[name], await READERS[name].read(this.scene, this))
  }

  judge(when, name, { shows = () => true }, seen) {
    for (const fact of [this.fact, ...this.controls]) {
      const places = seen.placesOf(fact.word)
      const isClosed = this.closedFacts.includes(fact)
      if (isClosed && places.length > 0)
        this.faults.push(`${when}: ${name} gets ${this.#nameOf(fact)} (${places.join(', ')})`)
      const mayMiss = isClosed || (this.isClosed && this.closing.closesParts && fact.isInPart)
      if (!mayMiss && places.length === 0 && shows(fact, this))
        this.faults.push(`${when}: ${name} misses ${this.#nameOf(fact)}`)
    }
  }

  /** Sends the very same data, and then the same facts under the message id `copy`. */
  async sendAgain(when, copy) {
    this.wasSentAgain = true
    const { statusAgain } = this.plan
    for (const each of [0, copy]) {
      const answers = await this.route.send(this.scene, this, each)
      const [{ status, text }] = answers
      const isTold = answers.some((answer) => answer.isRefused || TOLD.test(answer.text))
      if (this.closing.keepsOut && !isTold)
        this.faults.push(
          `${when}: the sender of copy ${each} is not told (${text.replaceAll(/\s+/g, ' ').slice(0, 400)})`,
        )
      if (statusAgain !== undefined && status !== statusAgain)
        this.faults.push(`${when}: copy ${each} gets ${status}, and not ${statusAgain}`)
    }
    if (this.erasesChart) this.account = (await newAccountsOf(this.scene, this))[0] ?? this.account
  }

  /** After the erasure of everything, a new result makes a new account, where her choices hold. */
  async giveNewCare(when) {
    const { scene, newResult, newTest } = this
    const visit = { ...this, time: new Date().toISOString(), facts: [newResult, newTest] }
    const answer = await ingest(scene, oruOf(visit, 'new'))
    const accounts = await newAccountsOf(scene, this)
    assert.equal(accounts.length, 1, `new care makes one account: ${answer.text}`)
    this.account = accounts[0]
    const sees = async (name, { word } = newResult) =>
      (await READERS[name].read(scene, this)).placesOf(word).length > 0
    if (!(await sees("her hospital's system"))) this.faults.push(`${when}: it is not stored`)
    if (await sees('break-glass')) this.faults.push(`${when}: break-glass ignores her refusal`)
    if (this.closing.forbidsNewTest && (await sees("her hospital's system", newTest)))
      this.faults.push(`${when}: a test that she forbade is stored`)
  }

  /** Afterwards hospital 2 must get the fact, in every record that held it. */
  async undo(when) {
    const { scene, closing, fact } = this
    await closing.undo(scene, this)
    if (closing.destroys) await this.route.send(scene, this, 'allowed')
    const { text } = await scene.ok(2, 'GET', `Patient/${this.account}/$everything`)
    if (!wordsIn(text).has(fact.word)) this.faults.push(`${when}: $everything misses the fact`)
    for (const { type, record } of closing.destroys ? [] : this.holders)
      if (!text.includes(`"id":"${record}"`)) this.faults.push(`${when}: a ${type} stays closed`)
  }

  /** What the stores hold that they must not, or lack that they must hold. */
  faultsInStores(seen) {
    const { unfiled } = this.route
    const wasRefused = this.wasSentAgain || this.closing.isBeforehand
    const mayBeUnfiled =
      unfiled === 'always' ||
      (unfiled === 'when refused' && wasRefused) ||
      (unfiled === 'when forbidden' && this.closing.isBeforehand)
    return [this.fact, ...this.controls].flatMap((fact) => {
      const places = seen
        .placesOf(fact.word)
        .filter((place) => !(mayBeUnfiled && place.endsWith('/unfiled')))
      if (this.closing.destroys && this.closedFacts.includes(fact))
        return places.length > 0 ? [`stores keep ${this.#nameOf(fact)} (${places.join(', ')})`] : []
      const isKept = places.some((place) => place.endsWith('in a pack'))
      return isKept ? [] : [`no pack has ${this.#nameOf(fact)}`]
    })
  }

  #nameOf(fact) {
    if (fact === this.fact) return 'the fact'
    return fact === this.allergy ? 'the allergy' : `the sibling ${fact.kind}`
  }
}
