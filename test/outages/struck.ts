// Says which services need a process of their own. All others run in the simulator's process, where
// they share their compiled code.
import { MEMBERS, ROLES } from '../helpers/networks/production.ts'
import { HOSPITAL } from '../hospital/engine.ts'

const machineOf = (member) => ROLES.map((role) => `${role} ${member}`)
const nodesOf = (...members) => members.filter(Boolean).map((member) => `node ${member}`)

/** The services that an outage kills, freezes, cuts off or preloads a module into. */
function struckByOutage({ struck, victim = HOSPITAL, away, step }) {
  if (struck !== undefined) return struck
  // The nodes with the copies of the queue may be killed.
  const holders = step !== undefined && away !== undefined ? [2, 3, 4] : []
  return [...machineOf(victim), ...nodesOf(away, ...holders)]
}

function struckByLife({ steps, cut }) {
  const byStep = ({ member, successor, loss }) => [
    ...(successor ? machineOf(member) : nodesOf(member)),
    ...(loss ? machineOf(loss.victim) : []),
  ]
  const byCut = cut ? [...nodesOf(cut.member), `${cut.victim} ${cut.member}`] : []
  return [...steps.flatMap(byStep), ...byCut]
}

/** Returns the option `isHere` of `startProduction`. A member that joins later is never here. */
const allBut = (struck, founders) => (member, role) =>
  member <= founders && !struck.includes(`${role} ${member}`)

export const sparedByOutages = (outages) => allBut(outages.flatMap(struckByOutage), MEMBERS.length)
export const sparedByLife = (life) => allBut(struckByLife(life), life.founders)
