// Plays outages one after another on one production network, under the simulated hospital's feed.
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { eventually } from '../helpers/dev.ts'
import { newClerk } from '../helpers/clients/feed.ts'
import { ROLES, startProduction } from '../helpers/networks/production.ts'
import { compare } from '../hospital/compare.ts'
import { Connection, HOSPITAL, PATIENCE_MS, persist } from '../hospital/engine.ts'
import { review, sendAll } from '../hospital/feed.ts'
import { simulate } from '../hospital/model/hospital.ts'
import { newRun } from '../hospital/run.ts'
import { SmallDisk } from '../nemesis/disk.ts'
import { DISK_MIB } from './cases.ts'
import { checkProbes, checkRefusals, untilAllHold } from './checks.ts'
import { isInside, startInGroups } from './namespace.ts'
import { Operator } from './operator.ts'
import { playPair } from './play-pair.ts'
import { playQueue } from './queue/play.ts'
import { prepareQueues, Queue } from './queue/queue.ts'
import { sparedByOutages } from './struck.ts'
import { Ward } from './ward.ts'

const CONNECTIONS = 4
const FOLDERS = { node: 'data', custodian: 'custodian', gateway: 'gateway' }

/** Holds the feed back, so that each outage gets its share of the messages. */
function startFeed(run) {
  const begun = new Set()
  let allowed = 0
  const lanes = Array.from({ length: CONNECTIONS }, () => {
    const connection = new Connection(run.net, run.net.site(HOSPITAL).ports.mllp)
    return {
      async send(message) {
        const mustWait = () => !begun.has(message) && run.counts.sent >= allowed
        while (mustWait()) await sleep(50)
        begun.add(message)
        return connection.send(message)
      },
    }
  })
  return {
    done: Promise.all([sendAll(run, lanes), review(run)]),
    /** Resolves once so many more are acknowledged. Others are then still under way. */
    send(count) {
      allowed = Math.min(run.counts.sent + count, run.counts.messages)
      return eventually(
        async () => run.counts,
        ({ sent }) => sent >= allowed,
        PATIENCE_MS,
      )
    },
  }
}

export function timed(say) {
  const startMs = performance.now()
  return (what) => say(`  ${((performance.now() - startMs) / 1000).toFixed(1)} s: ${what}`)
}

async function play({ net, wards, feed, share }, outage, say) {
  const { affected } = outage
  await feed.send(1)
  await Promise.all(wards.map(({ member }) => persist(() => net.signInAgain(member))))
  const cure = await outage.begin(net)
  const tell = timed(say)
  const fed = feed.send(share).then(() => tell('the feed has sent its share'))
  const probed = checkProbes(net, outage).then(() => tell('every probe is true'))
  const delayed = [fed]

  async function goOn(ward) {
    await ward.write((text) => assert.doesNotMatch(text, /network is down/))
    await ward.verify()
    tell(`hospital ${ward.member} has written and read`)
  }
  async function suffer(ward) {
    // Until a full disk is noticed, a write may still fit.
    if (outage.name.startsWith('disk')) await probed
    delayed.push((await checkRefusals(ward, outage)).writing)
    tell(`hospital ${ward.member} answers as it should`)
  }
  await Promise.all([
    probed,
    affected.includes(HOSPITAL) || fed,
    ...wards.map((ward) => (affected.includes(ward.member) ? suffer(ward) : goOn(ward))),
  ])
  await cure()
  tell('the fault ends')
  await Promise.all([...delayed, checkProbes(net)])
  tell('all is ready')
  await untilAllHold(net)
  tell('every node holds its shares')
}

/** Throws if a promise is broken. `t` needs only `teardown`. */
export async function runOutages(t, { outages, folder, seed, share, protocol, without }, say) {
  // The second hospital reads the charts at the end.
  const serving = [...new Set([HOSPITAL, 2, ...outages.flatMap((each) => each.serving)])]
  const pairs = outages.filter(({ loss }) => loss !== undefined)
  const queueFaults = outages.filter(({ step }) => step !== undefined)
  const queuing = [...new Set([...pairs, ...queueFaults].map(({ victim = HOSPITAL }) => victim))]
  async function configure(net) {
    await prepareQueues(net, queuing, without)
    if (!isInside()) return
    startInGroups(net)
    net.nodeDisks = {}
    for (const { absence, away } of outages) {
      if (absence !== 'full' || net.nodeDisks[away]) continue
      net.nodeDisks[away] = new SmallDisk(join(net.folderOf(away), FOLDERS.node), DISK_MIB)
      t.teardown(() => net.nodeDisks[away].unmount())
    }
    net.disks = {}
    for (const role of ROLES.filter((each) =>
      outages.some(({ name }) => name === `disk-${each}`),
    )) {
      net.disks[role] = new SmallDisk(join(net.folderOf(HOSPITAL), FOLDERS[role]), DISK_MIB)
      t.teardown(() => net.disks[role].unmount())
    }
  }
  const isHere = sparedByOutages(outages)
  const net = await startProduction(t, folder, { serving, protocol, configure, isHere })
  const clerk = await newClerk(net.institution(HOSPITAL))
  net.person = async () => ({ client: clerk })
  const wards = serving.map((member) => new Ward(net, member))
  await Promise.all(wards.map((ward) => ward.write().then(() => ward.verify())))

  const operator = new Operator(net)
  t.teardown(operator.stop)
  const firstBackups = {}
  for (const { victim = HOSPITAL, loss, backup } of outages)
    if (loss === 'rewind' || backup === 'old')
      firstBackups[victim] ??= await operator.backUp(victim)

  let wanted = (outages.length + pairs.length) * (share + 2 * CONNECTIONS)
  const stories = simulate(seed, wanted).filter(
    ({ messages }) => (wanted -= messages.length) > -messages.length,
  )
  const run = newRun(net, stories, say)
  const feed = startFeed(run)
  const queues = Object.fromEntries(queuing.map((member) => [member, new Queue(net, member)]))
  const scene = { net, wards, feed, share, operator, firstBackups, queues, shared: [] }
  for (const [at, outage] of outages.entries()) {
    say(`${outage.name} (${at + 1} of ${outages.length}), at ${Math.round(process.uptime())} s`)
    assert.ok(run.counts.sent < run.counts.messages, 'the feed has messages left')
    if (pairs.includes(outage)) await playPair(scene, outage, timed(say))
    else if (queueFaults.includes(outage)) await playQueue(scene, outage, timed(say))
    else await play(scene, outage, say)
  }
  say('Comparing the charts with the truth')
  await Promise.all([feed.send(Infinity), feed.done])
  await Promise.all([compare(run), ...wards.map((ward) => ward.verify())])
  for (const ward of scene.shared) await ward.verifyAtReader()
  assert.deepEqual(run.faults, {})
  return run.counts
}
