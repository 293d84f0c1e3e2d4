// Plays a consortium's life on one production network, and reads every acknowledged write at its end.
import { startProduction } from '../../helpers/networks/production.ts'
import { startInGroups } from '../namespace.ts'
import { Operator } from '../operator.ts'
import { prepareQueues, Queue } from '../queue/queue.ts'
import { timed } from '../run.ts'
import { sparedByLife } from '../struck.ts'
import { Change } from './change.ts'
import { playCut } from './cut.ts'
import { Feeds } from './feeds.ts'
import { describeCut, describeStep } from './script.ts'

/**
 * Throws if a record is lost, and otherwise returns the number of acknowledged writes. With
 * `isImmediate`, no change waits for its dealing. `t` needs only `teardown`.
 */
export async function runLife(t, { life, folder, isImmediate }, say) {
  const queuing = life.steps
    .filter(({ kind, member }) => kind === 'leave' && member <= life.founders && !isImmediate)
    .map(({ member }) => member)
  const rebuilt = life.steps
    .filter(({ loss }) => loss?.hasBackup === false && loss.victim <= life.founders)
    .map(({ loss }) => loss.victim)
  function configure(net) {
    if (life.cut) startInGroups(net)
    return prepareQueues(net, new Set([...queuing, ...rebuilt]))
  }
  const isHere = sparedByLife(life)
  const net = await startProduction(t, folder, { members: life.founders, configure, isHere })
  const operator = new Operator(net)
  t.teardown(operator.stop)
  const feeds = new Feeds(net)
  for (const step of life.steps) {
    await Promise.all(operator.members.map((member) => feeds.admit(member)))
    say(describeStep(step))
    const isQueuing = step.kind === 'leave' && queuing.includes(step.member)
    const queue = isQueuing ? new Queue(net, step.member) : undefined
    await new Change({ net, operator, feeds, queue, isImmediate }, step, timed(say)).play()
  }
  await Promise.all(operator.members.map((member) => feeds.admit(member)))
  if (life.cut) {
    say(describeCut(life.cut))
    await playCut({ net, feeds }, life.cut, timed(say))
  }
  await feeds.stopAll()
  await feeds.verify()
  return feeds.acknowledged
}
