// Draws a consortium's life from a seed: its changes of members, and the one machine that is lost.
import { Draw } from '../../fuzz/draw.ts'

/** These two never leave, so that every record can be read at another hospital in the end. */
export const READERS = [1, 2]
const MEMBERS_MIN = 4
const MEMBERS_MAX = 6

/**
 * When a machine may be lost in each kind of step: right after the vote, just before the change
 * takes effect, or just after. A dead member's removal has a window, so its loss follows the repair.
 */
export const MOMENTS = {
  join: ['voted', 'after'],
  leave: ['voted', 'before', 'after'],
  remove: ['repaired'],
  replace: ['voted', 'before', 'after'],
  rekey: ['after'],
}

function drawKind(d, size) {
  const joins = size < MEMBERS_MAX ? ['join'] : []
  const departures = size > MEMBERS_MIN ? ['leave', 'leave', 'remove'] : joins
  return d.of(...joins, ...departures, 'replace', 'rekey')
}

function drawStep(d, kind, members, nextMember) {
  if (kind === 'join') return { kind, member: nextMember }
  if (kind === 'replace' || kind === 'rekey') return { kind, member: d.of(...members) }
  const member = d.of(...members.filter((each) => !READERS.includes(each)))
  const successor = d.of(...members.filter((each) => each !== member && each !== READERS[0]))
  return { kind, member, successor }
}

export function drawLife(seed, length = 4) {
  const d = new Draw(`life ${seed}`)
  const founders = d.of(4, 5)
  const lossAt = d.below(length)
  let members = Array.from({ length: founders }, (_, i) => i + 1)
  let nextMember = founders + 1
  const steps = []
  for (let at = 0; at < length; at++) {
    const step = drawStep(d, drawKind(d, members.length), members, nextMember)
    const others = members.filter((each) => each !== step.member)
    const loss = { victim: d.of(...others), moment: d.of(...MOMENTS[step.kind]) }
    // This takes no draw, so that each seed keeps its steps.
    const hasBackup = seed % 3 !== 0
    steps.push(at === lossAt ? { ...step, loss: { ...loss, hasBackup } } : step)
    if (step.kind === 'join') members.push(nextMember++)
    if (step.successor) members = others
  }
  const cut = { member: d.of(...members), victim: d.of('node', 'custodian') }
  return { name: `life ${seed}`, founders, steps, ...(seed % 2 === 0 && { cut }) }
}

/** One life of one step for each kind and moment. Hospital 3 loses its machine. */
const RESTORED_LIVES = Object.entries(MOMENTS).flatMap(([kind, moments]) => {
  const departs = kind === 'leave' || kind === 'remove'
  const step = {
    kind,
    member: departs || kind === 'join' ? 5 : 4,
    ...(departs && { successor: 2 }),
  }
  return moments.map((moment) => ({
    name: `life-${kind}-${moment}`,
    founders: departs ? 5 : 4,
    steps: [{ ...step, loss: { victim: 3, moment, hasBackup: true } }],
  }))
})

export const SHORT_LIVES = [
  ...RESTORED_LIVES,
  {
    name: 'life-without-backup',
    founders: 4,
    steps: [{ kind: 'replace', member: 4, loss: { victim: 3, moment: 'voted', hasBackup: false } }],
  },
  { name: 'lifeline-cut', founders: 4, steps: [], cut: { member: 3, victim: 'custodian' } },
  // A departure and a rebuilding share one network.
  {
    name: 'life-of-two-faults',
    founders: 5,
    steps: [
      {
        kind: 'leave',
        member: 5,
        successor: 2,
        loss: { victim: 3, moment: 'before', hasBackup: false },
      },
    ],
  },
]

export const describeCut = ({ member, victim }) => `cut off ${member} (its ${victim} is killed)`

export function describeStep({ kind, member, successor, loss }) {
  const heir = successor ? ` to ${successor}` : ''
  const backups = loss?.hasBackup ? '' : ' with its backups'
  const lost = loss ? ` (machine ${loss.victim} is lost${backups}: ${loss.moment})` : ''
  return `${kind} ${member}${heir}${lost}`
}
