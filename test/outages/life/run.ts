// Plays a consortium's life on one production network, and reads every acknowledged write at its end.
import { startProduction } from '../../helpers/production.ts'
import { Operator } from '../operator.ts'
import { timed } from '../run.ts'
import { Change } from './change.ts'
import { Feeds } from './feeds.ts'
import { describeStep } from './script.ts'

/**
 * Throws if a record is lost, and otherwise returns the number of acknowledged writes. With
 * `isImmediate`, no change waits for its dealing. `t` needs only `teardown`.
 */
export async function runLife(t, { life, folder, isImmediate }, say) {
  const net = await startProduction(t, folder, { members: life.founders })
  const operator = new Operator(net)
  t.teardown(operator.stop)
  const feeds = new Feeds(net)
  for (const step of life.steps) {
    await Promise.all(operator.members.map((member) => feeds.admit(member)))
    say(describeStep(step))
    await new Change({ net, operator, feeds, isImmediate }, step, timed(say)).play()
  }
  await Promise.all(operator.members.map((member) => feeds.admit(member)))
  await feeds.stopAll()
  await feeds.verify()
  return feeds.acknowledged
}
