// Choices that several generators share. In all of them, `s` is the scene and `d` the step's draw.
import { PARENTS } from '../model/directives.ts'
import { DAY, HOUR, MINUTE } from '../scene.ts'

export const U32_MAX = 2 ** 32 - 1
export const PURPOSES = Object.keys(PARENTS)
export const PEOPLE = ['patient', 'clinician', 'researcher', 'auditor']

/** Makes a move more or less likely than the others of its theme, which have the weight 1. */
export const often = (weight, move) => Object.assign((...args) => move(...args), { weight })

/** A move that makes these calls one after another, to reach a state that chance seldom does. */
export const inTurn = (moves, names) => (s, d) => {
  for (const call of names) s.send({ call, ...moves[call](s, d) })
}

/** Features meet only where they touch the same people, so each run favours a few accounts. */
export const anyOf = (s, d, ...kinds) =>
  d.pick(s.accounts(...kinds), ({ name }) => (s.favourites.includes(name) ? 12 : 1))

export const patient = (s, d) => anyOf(s, d, 'patient')
export const institution = (s, d) =>
  d.prefer(s.accounts('institution'), (each) => !s.row(each).suspended)

/** Newer things are more likely to be still open. */
export const recent = (s, d, pool, fits = () => true) => {
  const fitting = s.all(pool).filter(fits)
  return d.pick(d.chance(0.9) ? fitting.slice(-3) : s.all(pool))
}

export function until(s, d) {
  const timeMs = s.now + d.of(2n * MINUTE, HOUR, 30n * DAY, 365n * DAY, 3650n * DAY, 3650n * DAY)
  s.expect(timeMs)
  return timeMs
}

/** Notes that `by` had a reason to read this chart. Requests keep trying it, also after its end. */
export const lead = (s, by, subject, purpose, capacity = 'self') =>
  s.add('lead', { name: `${by.name} ${subject.name} ${capacity}`, by, subject, purpose, capacity })
