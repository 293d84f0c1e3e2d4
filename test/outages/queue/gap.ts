// Every copy of some acknowledged messages is lost, and the operator accepts that.
import assert from 'node:assert/strict'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { eventually } from '../../helpers/dev.ts'
import { newNumber, pid, resultOf } from '../../helpers/clients/feed.ts'
import { HOSPITAL, PATIENCE_MS } from '../../hospital/engine.ts'

/** The fourth member is away while the messages come. */
const HOLDERS = [2, 3]
const CONFIG = ['--config', 'custodian.yaml']

export async function loseCopies(net) {
  for (const member of HOLDERS) {
    await net.kill(member, 'node')
    rmSync(join(net.folderOf(member), 'data', 'queues'), { recursive: true })
    await net.start(member, 'node')
  }
}

export async function acceptGap({ net, queue, operator }, tell) {
  const stele = (words, code) => operator.at(HOSPITAL, words, code)
  await eventually(queue.status, ({ gap }) => gap?.silent.length === HOLDERS.length, PATIENCE_MS)
  const later = resultOf(pid(newNumber(), 'Later^Lena', '19030303'), 1)
  assert.deepEqual(await net.mllp(HOSPITAL, later), ['AR GATEWAY_UNAVAILABLE'])
  assert.match(await stele(['doctor', '--config', '.'], 3), /^fail +feed /m)
  await stele(['feed', 'accept-loss', '--gap', '00000000', ...CONFIG], 1)
  const printed = await stele(['feed', 'accept-loss', ...CONFIG], 3)
  tell(printed)
  assert.match(printed, /: hospital-2 \(member 2\), hospital-3 \(member 3\)$/m)

  const command = /^ +stele (.*)$/m.exec(printed)[1].split(' ')
  assert.match(await stele(command), /^the loss is accepted/)
  // The members have recorded the decision, so the next start does not ask again.
  await net.kill(HOSPITAL, 'gateway')
  await net.start(HOSPITAL, 'gateway')
  await queue.untilEmpty()
  assert.deepEqual(await operator.json(HOSPITAL, command), { accepted: null })
  await queue.sendAgain()
}
