// Plays one fault of the queue, and checks its row of docs/operators/failures.md.
import { MEMBERS, ROLES } from '../../helpers/networks/production.ts'
import { HOSPITAL, persist } from '../../hospital/engine.ts'
import { FAULTS } from '../cases.ts'
import { checkProbes, untilAllHold } from '../checks.ts'
import { acceptGap, loseCopies } from './gap.ts'

async function killProcess({ net, queue }, { role }, endAbsence) {
  await net.kill(HOSPITAL, role)
  queue.resume()
  await net.start(HOSPITAL, role)
  await queue.untilEmpty()
  await endAbsence?.()
}

async function loseMachine(scene, { away, hasGap }, endAbsence, tell) {
  const { net, queue, operator, backup } = scene
  await Promise.all(ROLES.map((role) => net.kill(HOSPITAL, role)))
  operator.destroy(HOSPITAL)
  queue.resume()
  if (hasGap) await loseCopies(net)
  // The vote on the new node needs all three others.
  await endAbsence?.()
  await Promise.all(operator.members.map((member) => net.ready(member, 'node')))
  const steps = await operator.restore(HOSPITAL, backup)
  tell('the machine is lost and restored')
  // One node has missed the messages, and now one of the two that have them is away.
  const holder = MEMBERS.findLast((member) => member !== away)
  const endSecondAbsence = away && !hasGap ? await FAULTS.kill(net, holder, 'node') : undefined
  for (const role of ['custodian', 'gateway']) await net.start(HOSPITAL, role)
  if (hasGap) await acceptGap(scene, tell)
  await operator.untilQueueIsWhole(HOSPITAL, steps)
  await queue.untilEmpty()
  await endSecondAbsence?.()
}

export async function playQueue(scene, outage, tell) {
  const { net, feed, share, operator, firstBackups, queues } = scene
  const { step, role, away, delayMs } = outage
  const queue = queues[HOSPITAL]
  if (outage.hasGap) {
    // Only a member that knows of the queue can show that some of it is missing.
    await queue.fill()
    queue.resume()
    await queue.untilEmpty()
  }
  // A frozen node would still get the copies from its sockets when it wakes.
  const endAbsence = away && (await FAULTS.kill(net, away, 'node'))
  await feed.send(1)
  const count = await queue.fill()
  const backup =
    outage.backup === 'fresh' ? await operator.backUp(HOSPITAL) : firstBackups[HOSPITAL]
  const fed = feed.send(share)
  await queue.advanceTo(step, delayMs)
  tell(`${count} messages are acknowledged, and the queue is at the step "${step}"`)

  const suffer = role === undefined ? loseMachine : killProcess
  await suffer({ net, queue, operator, backup }, outage, endAbsence, tell)
  tell('the queue is applied')
  await Promise.all([fed, checkProbes(net), untilAllHold(net)])
  await persist(() => net.signInAgain(HOSPITAL))
  await queue.verify()
  tell('each message is charted once')
}
