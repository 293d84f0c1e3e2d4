// Plays one pair of faults, and checks its row of docs/operators/failures.md.
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { compactionQueues } from '../../contracts/charts/compaction-tables.ts'
import { redealCounts } from '../../contracts/charts/tables.ts'
import { remoteState } from '../../datasets/remote-state.ts'
import { eventually } from '../helpers/dev.ts'
import { MEMBERS, ROLES } from '../helpers/networks/production.ts'
import { PATIENCE_MS, persist } from '../hospital/engine.ts'
import { NETWORK_DOWN } from './cases.ts'
import { checkProbes, checkRefusals, untilAllHold } from './checks.ts'
import { ABSENCES } from './pairs.ts'
import { Ward } from './ward.ts'

/** So many small packs start a compaction. */
const PACKS_TO_COMPACT = 32

/** Runs `cause`, and waits until a count on the ledger has grown. */
async function untilGrown({ client }, countOf, cause) {
  const read = async () => (await persist(() => remoteState(client, 'rising').read(countOf))) ?? 0
  const before = await read()
  await cause()
  await eventually(read, (count) => count > before, PATIENCE_MS)
}

/** Each returns once the activity has begun at the institution that is about to fail. */
const BEGIN = {
  writes: ({ ward }) => ward.write(),
  compaction({ net, victim, ward }) {
    const planned = (reader) => reader.get(compactionQueues, victim)?.count
    return untilGrown(net.institution(victim), planned, async () => {
      for (let i = 0; i < PACKS_TO_COMPACT; i++) await ward.write()
    })
  },
  // Only the institution's own node loses its shares, so still only one machine is lost.
  repair({ net, victim }) {
    const dealt = (reader) => reader.get(redealCounts, victim)
    return untilGrown(net.institution(victim), dealt, async () => {
      await net.kill(victim, 'node')
      rmSync(join(net.folderOf(victim), 'data', 'shares'), { recursive: true })
      await net.start(victim, 'node')
    })
  },
  async joining({ net, operator, newcomer, ward }) {
    await net.start(newcomer, 'node')
    await operator.untilVoters(MEMBERS.length + 1)
    await ward.write()
  },
}

export async function playPair(scene, pair, tell) {
  const { net, wards, feed, share, operator, firstBackups, shared, queues } = scene
  const { absence, loss, activity, victim, away, delayMs } = pair
  const survivor = wards.find(({ member }) => member !== victim)
  const backup = loss === 'destroy' ? await operator.backUp(victim) : firstBackups[victim]
  const newcomer = activity === 'joining' ? await operator.admit() : undefined

  const cure = await ABSENCES[absence](net, away)
  const ward = new Ward(net, victim)
  await Promise.all([feed.send(share), ward.write(), survivor.write()])
  await ward.shareWith(survivor.member)
  shared.push(ward)
  tell(`hospitals write without the node of hospital ${away}`)
  await persist(() => net.signInAgain(survivor.member))
  const queue = queues[victim]
  await queue.fill()
  await BEGIN[activity]({ net, operator, victim, newcomer, ward })
  const fed = feed.send(share)
  await sleep(delayMs)
  await Promise.all(ROLES.map((role) => net.kill(victim, role)))
  if (loss !== 'kill') operator.destroy(victim)
  queue.resume()
  tell(`hospital ${victim} is ${loss === 'kill' ? 'killed' : 'destroyed'}`)

  let delayed
  if (absence !== 'slow' && newcomer === undefined) {
    const { probes } = NETWORK_DOWN
    await checkProbes(net, { affected: [survivor.member], probes }, [survivor.member])
    delayed = await checkRefusals(survivor, NETWORK_DOWN)
    tell('the network is down')
  }
  await cure()
  await (delayed?.writing ?? survivor.write())
  await ward.verifyAtReader()
  tell(`the node is back, and hospital ${survivor.member} has read what it missed`)

  if (loss === 'kill') await net.start(victim, 'node')
  const steps = loss === 'kill' ? undefined : await operator.restore(victim, backup)
  const cureAgain = loss === 'rewind' ? await ABSENCES[absence](net, away) : undefined
  for (const role of ['custodian', 'gateway']) await net.start(victim, role)
  await ward.write()
  if (steps !== undefined) await operator.untilQueueIsWhole(victim, steps)
  await queue.untilEmpty()
  await cureAgain?.()
  await persist(() => net.signInAgain(victim))
  tell(`hospital ${victim} writes again`)

  await Promise.all([fed, checkProbes(net), untilAllHold(net)])
  if (newcomer !== undefined) {
    await operator.remove(newcomer)
    await untilAllHold(net)
  }
  await Promise.all([ward.verify(), queue.verify()])
  tell('all is ready, and every node holds its shares')
}
