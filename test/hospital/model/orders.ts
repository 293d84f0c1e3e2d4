// Episodes in which the ordering system asks, and the laboratory or the pharmacy answers.
import { codeOf, segment, stamp } from './hl7.ts'
import { Report } from './results.ts'
import { either, maybe, summaryOfDrug } from './truth.ts'

export const DRUGS = ['11289^Warfarin^RXNORM', '3407^Digoxin^RXNORM', '8640^Prednisone^RXNORM']

/** The order of a report. Its messages repeat the visit, allergies and diagnosis. */
export class Order {
  constructor(report, timing) {
    const { story, patient, visit, code, application } = report
    Object.assign(this, { story, patient, visit, code, application, timing })
    this.placer = report.placer = `${story.id('ORD')}^EHR`
    this.filler = timing ? undefined : `${report.filler}^${application}`
  }

  becomes(status) {
    this.patient.facts.set(this, this.line(status))
    return this
  }

  line(status) {
    return `order ${codeOf(this.placer)} ${codeOf(this.code)} ${status}`
  }

  /** `quotes` are the OBX segments of results that bear on the order. */
  ask(control, quotes = []) {
    return this.#send('EHR', { 1: control }, quotes)
  }

  /** A change of status (`SC`) always has ORC-5. */
  answer(control, state) {
    const { habits } = this.story.sender(this.application)
    const hasState = habits.sendsOrderStatus || control === 'SC'
    return this.#send(this.application, { 1: control, 3: this.filler, 5: hasState ? state : '' })
  }

  #send(application, orc, quotes = []) {
    const { story, patient, visit, placer } = this
    const sender = story.sender(application)
    const segments = [
      sender.pv1(visit),
      ...sender.al1(patient),
      segment('ORC', { ...orc, 2: placer, 7: this.timing, 9: stamp(story.tick()) }),
      segment('OBR', { 1: 1, 2: placer, 3: orc[3], 4: this.code }),
      sender.dg1(visit),
      ...quotes,
    ]
    return story.send(story.from(application, patient, 'ORM^O01', ...segments))
  }
}

/** For each of the prescriber's acts: what the drug then is, and the pharmacy's confirmation. */
const ACTS = {
  NW: { status: 'active' },
  XO: { status: 'active', answer: 'XR' },
  HD: { status: 'on-hold', answer: 'HR' },
  RL: { status: 'active', answer: 'OR' },
  DC: { status: 'stopped', answer: 'DR' },
}

/** The pharmacy works through its list, so it may answer an act after the prescriber's next. */
const prescription = (...acts) =>
  function* (story, patient) {
    const { random } = story
    const { visit } = patient
    const { acceptance, answers } = story.sender('PHARMACY').habits
    const id = story.id('RX')
    const filler = `${story.id('FILL')}^PHARMACY`
    const drug = random.pick(DRUGS)
    const unanswered = []

    function send(application, type, orc, detail) {
      const sender = story.sender(application)
      const segments = [
        sender.pv1(visit),
        ...sender.al1(patient),
        segment('ORC', { ...orc, 2: `${id}^EHR`, 9: stamp(story.tick()) }),
        detail,
        'RXR|PO^Oral^HL70162',
      ]
      return story.send(story.from(application, patient, type, ...segments))
    }
    function answer({ act, dose }) {
      const orc = { 1: ACTS[act].answer ?? acceptance, 3: filler }
      return send('PHARMACY', 'RDE^O11', orc, segment('RXE', { 2: drug, 3: dose, 5: 'mg' }))
    }

    let dose = 5
    for (const act of acts) {
      if (act === 'XO') dose *= 2
      const { status } = ACTS[act]
      patient.facts.set(id, [
        `medicine ${id} ${codeOf(drug)} ${status} ${dose} mg`,
        summaryOfDrug(drug, status, visit),
      ])
      yield send('EHR', 'OMP^O09', { 1: act }, segment('RXO', { 1: drug, 2: dose, 4: 'mg' }))
      if (answers.test(act)) unanswered.push({ act, dose })
      while (unanswered.length > 0 && random.chance(0.4)) yield answer(unanswered.shift())
    }
    for (const each of unanswered) yield answer(each)
  }

export const ORDERS = {
  *'rest of a daily order cancelled'(story, patient) {
    const first = new Report(story, patient)
    const order = new Order(first, '^QAM^D5')
    yield order.becomes('active').ask('NW')
    yield story.send(first.measure('F'))
    const { placer, visit, panel } = first
    const second = Object.assign(new Report(story, patient, panel), { placer, visit })
    yield story.send(second.measure(story.random.pick(['P', 'F'])))
    const [request, answer] = story.random.pick([
      ['CA', 'CR'],
      ['DC', 'DR'],
    ])
    yield order.becomes('revoked').ask(request)
    if (story.random.chance(0.5)) order.answer(answer, request)
  },
  *'cancellation confirmed'(story, patient) {
    const order = new Order(new Report(story, patient))
    yield order.becomes('active').ask('NW')
    yield order.ask('CA')
    yield order.answer('OK', 'SC')
    order.becomes('revoked').answer('CR', 'CA')
  },
  *'cancellation refused during the test'(story, patient) {
    const report = new Report(story, patient)
    const order = new Order(report)
    yield order.becomes('active').ask('NW')
    yield story.send(report.measure('P'))
    yield order.ask('CA')
    order.answer('UC', 'IP')
  },
  *'cancellation refused after the result'(story, patient) {
    const report = new Report(story, patient)
    const order = new Order(report)
    yield order.becomes('active').ask('NW')
    yield story.send(report.measure('F'))
    yield order.becomes('completed').answer('SC', 'CM')
    yield order.ask('CA')
    order.answer('UC', 'CM')
  },
  *'order changed to another test'(story, patient) {
    const order = new Order(new Report(story, patient))
    yield order.becomes('active').ask('NW')
    if (story.random.chance(0.5)) yield order.answer('OK', 'SC')
    const first = maybe(
      ...['revoked', 'entered-in-error', 'active in doubt'].map((each) => order.line(each)),
    )
    order.code = '24323-8^Metabolic panel^LN'
    // XO states no status, so a second record need not have one.
    const second = ['active', 'active in doubt', 'unknown in doubt'].map((each) => order.line(each))
    patient.facts.set(order, [either(...second), first])
    order.ask('XO')
  },
  *"order cancelled under the laboratory's code"(story, patient) {
    const order = new Order(new Report(story, patient))
    yield order.becomes('active').ask('NW')
    const asOrdered = [order.line('revoked'), order.line('active in doubt')]
    order.code = 'P17^Panel 17^L'
    const asCancelled = [order.line('revoked'), order.line('revoked in doubt')]
    patient.facts.set(order, [either(...asOrdered, asCancelled[0]), maybe(...asCancelled)])
    order.answer('OC', 'CA')
  },
  'drug stopped by its prescriber': prescription('NW', 'DC'),
  'drug held': prescription('NW', 'HD'),
  'drug held and restarted': prescription('NW', 'HD', 'RL'),
  'drug restarted and stopped': prescription('NW', 'HD', 'RL', 'DC'),
  'dose changed by its prescriber': prescription('NW', 'XO'),
}
