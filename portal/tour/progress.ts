/** The steps of the tour, and how far the user has come. The tab's storage keeps that over a reload. */
import { REMEMBERED, TOUR_KEY } from '../account/samples.tsx'
import { href, navigate } from '../app/router.ts'
import { memory, type Memory } from '../chart/memory.ts'

export type Person = 'ana' | 'rao'

export interface Step {
  readonly name: 'share' | 'read' | 'activity' | 'block' | 'stop' | 'nodeDown'
  /** As the user counts them. The last step has two parts. */
  readonly number: number
  readonly person: Person
  /** The screen on which the step begins. */
  readonly path: string
}

export const STEPS: readonly Step[] = [
  { name: 'share', number: 1, person: 'ana', path: '/sharing' },
  { name: 'read', number: 2, person: 'rao', path: '/patients' },
  { name: 'activity', number: 3, person: 'ana', path: '/activity' },
  { name: 'block', number: 4, person: 'ana', path: '/activity' },
  { name: 'stop', number: 5, person: 'rao', path: '/patients' },
  { name: 'nodeDown', number: 5, person: 'rao', path: '/patients' },
]

export interface Progress {
  readonly step: Step
  readonly isDone: boolean
}

const DONE = ' done'

/** Undefined for a tour that has only been asked for. */
function readProgress(): Progress | undefined {
  const stored = sessionStorage.getItem(TOUR_KEY) ?? ''
  const step = STEPS.find(({ name }) => stored === name || stored === name + DONE)
  return step && { step, isDone: stored.endsWith(DONE) }
}

export const progress: Memory<Progress | undefined> = memory(readProgress())

function storeProgress(): void {
  const current = progress.get()
  if (current) sessionStorage.setItem(TOUR_KEY, current.step.name + (current.isDone ? DONE : ''))
}

// Signing out clears the storage, and must not end the tour.
addEventListener('pagehide', storeProgress)

export function setProgress(step: Step, isDone = false): void {
  progress.set({ step, isDone })
  storeProgress()
}

/** Begins a step on its screen. It changes the person if `signedIn` is another. */
export function openStep(step: Step, signedIn: string | undefined): void {
  setProgress(step)
  if (signedIn === step.person) return navigate(step.path)
  sessionStorage.setItem(REMEMBERED, step.person)
  // A new page drops the keys and records of the person before, as locking does.
  history.replaceState(null, '', href(step.path))
  location.reload()
}

/** Returns to the welcome screen, which offers the tour again. */
export function leaveTour(signOut: () => void): void {
  removeEventListener('pagehide', storeProgress)
  signOut()
}
