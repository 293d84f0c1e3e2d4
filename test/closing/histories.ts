// Generates the histories of the property "closing never opens". A history is a list of the steps
// of history-steps.ts. The one that `isExtra` is a closing that only the second run takes.
//
// A step that brings a fact has a `name`, which later steps cite as `of`. A visit lies in her own
// `file`, in a duplicate of it, or in a stranger's.
import { chooser } from '../helpers/choose.ts'

const TOPICS = ['hiv', 'substance-use', 'mental-health']
const TYPES = ['Condition', 'Encounter', 'MedicationRequest', 'DocumentReference', 'Observation']
const STEPS_MIN = 5
const STEPS_MAX = 12

const extra = (step) => ({ ...step, isExtra: true })
const forbid = (topic) => ({ kind: 'refuse', rule: { actions: ['collect'], topics: [topic] } })
const ADMISSION = { kind: 'admission', name: 'a', file: 'her', topic: 'substance-use' }
const NOTE = { kind: 'note', name: 'b', of: 'a' }
const DIAGNOSIS = { kind: 'diagnosis', name: 'a', topic: 'hiv' }
const PRESCRIPTION = { kind: 'prescription', name: 'b', of: 'a' }
const RETURN = { kind: 'admission', name: 'return', file: 'her' }

/** Every run begins with these, which have failed before. */
const KNOWN = [
  [extra(forbid('substance-use')), ADMISSION, NOTE],
  [ADMISSION, extra({ kind: 'erase', of: 'a' }), NOTE],
  [extra(forbid('hiv')), DIAGNOSIS, PRESCRIPTION],
  [DIAGNOSIS, PRESCRIPTION, extra({ kind: 'erase', of: 'a' }), { kind: 'update', of: 'b' }],
  [
    { kind: 'refuseDoctor' },
    extra({ kind: 'eraseAll' }),
    RETURN,
    { kind: 'result', name: 'b', of: 'return' },
  ],
  [
    { kind: 'encounter', name: 'a', topic: 'hiv' },
    extra({ kind: 'eraseAll' }),
    RETURN,
    { kind: 'observation', name: 'b', of: 'a', hasDisplay: true },
  ],
]

/** The kinds of fact that each kind can cite. */
const CITES = {
  note: ['admission'],
  result: ['admission'],
  prescription: ['diagnosis', 'observation'],
  observation: ['prescription', 'encounter'],
  letter: ['encounter'],
}
const BY_FHIR = ['diagnosis', 'encounter', 'prescription', 'observation', 'letter']
const CLOSINGS = ['erase', 'delete', 'refuse', 'refuseDoctor', 'stopSharing']

function drawsOf(choose) {
  const pick = (list) => list[choose(list.length)]
  const sometimes = (value) => (choose(3) === 0 ? undefined : value)
  const factsIn = (steps, kinds) =>
    steps.filter(({ name, kind }) => name !== undefined && (kinds?.includes(kind) ?? true))
  const about = (kind, steps, kinds) =>
    factsIn(steps, kinds).map(({ name }) => ({ kind, of: name }))

  /** Each group that is not empty has the same chance. */
  const pickAmong = (...groups) => pick(pick(groups.filter((group) => group.length > 0)))

  /** Refusals mostly name a topic that occurs, since others close nothing. */
  function closing(before, all = before) {
    const topic = pick([pick(TOPICS), ...all.flatMap((step) => step.topic ?? [])])
    const data = pick([{ topics: [topic] }, { topics: [topic] }, { types: [pick(TYPES)] }])
    const refuse = (rule) => ({ kind: 'refuse', rule })
    return pickAmong(
      about('erase', before),
      about('erase', before, ['admission', 'diagnosis', 'encounter']),
      [refuse({ ...data, actions: ['collect'] })],
      [refuse(data), refuse({ ...data, purposes: ['BTG'] })],
      [{ kind: 'refuseDoctor' }, { kind: 'stopSharing' }, refuse({ purposes: ['BTG'] })],
    )
  }

  function next(before) {
    const name = `f${before.length}`
    const topic = sometimes(pick(TOPICS))
    const file = pick(['her', 'her', 'her', 'duplicate', 'stranger'])
    const citers = Object.entries(CITES)
      .flatMap(([kind, cited]) => about(kind, before, cited))
      .map((step) => ({ ...step, name, hasDisplay: choose(2) === 0 }))
    const isNew = (step) => !before.some(({ kind, of }) => kind === step.kind && of === step.of)
    const corrections = factsIn(before, ['admission'])
      .map((visit) =>
        visit.file === 'duplicate' ? { kind: 'merge' } : { kind: 'move', of: visit.name },
      )
      .filter(isNew)
    const reason = sometimes(pick(factsIn(before, ['diagnosis']))?.name)
    return pickAmong(
      [{ kind: 'admission', name, topic, file }],
      [
        { kind: 'diagnosis', name, topic },
        { kind: 'encounter', name, ...(reason === undefined ? { topic } : { of: reason }) },
      ],
      citers,
      citers,
      citers,
      [
        ...about('update', before, BY_FHIR),
        ...about('resend', before),
        ...about('delete', before, ['diagnosis']),
      ],
      corrections,
      [closing(before)],
    )
  }

  return { pick, closing, next }
}

function drawHistory(choose) {
  const { pick, closing, next } = drawsOf(choose)
  const steps = []
  const length = STEPS_MIN + choose(STEPS_MAX - STEPS_MIN + 1)
  while (steps.length < length) steps.push(next(steps))
  const sharing = pick([{}, {}, { level: 'R' }, { level: 'V', except: pick(TOPICS) }])
  if (choose(5) > 0) {
    const at = choose(length)
    return { sharing, steps: steps.toSpliced(at, 0, extra(closing(steps.slice(0, at), steps))) }
  }
  // She has no wallet for the account of her return, so her other closings must all come before.
  const earliest = steps.findLastIndex(({ kind }) => CLOSINGS.includes(kind)) + 1
  const at = earliest + choose(length - earliest + 1)
  return { sharing, steps: steps.toSpliced(at, 0, extra({ kind: 'eraseAll' }), RETURN) }
}

/** A history depends only on the seed and its number, so it can be repeated alone. */
export function planHistories(seed: number, count: number) {
  const choose = chooser(seed)
  return Array.from({ length: count }, (_, index) => {
    const history = KNOWN[index] ? { sharing: {}, steps: KNOWN[index] } : drawHistory(choose)
    const kinds = history.steps.map(({ kind, isExtra }) => (isExtra ? `[${kind}]` : kind))
    const isHasty = index >= KNOWN.length && choose(3) === 0
    return { ...history, isHasty, seed, index, title: `history ${index}: ${kinds.join(', ')}` }
  })
}
