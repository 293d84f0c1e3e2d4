// Plays a step in which one hospital's line is cut, its doctor reads its own charts, and it returns.
import assert from 'node:assert/strict'
import { join } from 'node:path'
import * as emergencies from '../../../client/emergency/index.ts'
import * as stele from '../../../client/index.ts'
import { getOutageStatus } from '../../../client/outage/find.ts'
import { loadCustodianConfig } from '../../../custodian-api/config/config.ts'
import { readGovernanceKey } from '../../../keystore/governance-key.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { createSigner } from '../../../primitives/signature.ts'
import { eventually } from '../../helpers/dev.ts'
import { PATIENCE_MS } from '../../hospital/engine.ts'
import { cutLine } from '../namespace.ts'
import { ALLERGEN, Bedside, textOf } from '../own-charts/bedside.ts'

export async function turnOn(net, member) {
  const config = loadCustodianConfig(net.configOf(member, 'custodian'))
  const path = join(net.folderOf(member), 'governance.json')
  const governanceKey = createSigner(await readGovernanceKey(path, undefined, config))
  await stele.setOutageReads(net.institution(member).client, { on: true, governanceKey })
}

/** The other hospitals go on meanwhile, and one patient opts out there. `victim` is killed during the cut. */
export async function playCut({ net, feeds }, { member, victim }, tell) {
  const nodes = net.institution(member).client.transport.nodes()
  const own = nodes.find(({ name }) => name === net.site(member).rpc)
  await turnOn(net, member)
  const bedside = await Bedside.open(net, member, own)
  const patients = [await bedside.admit('Kept'), await bedside.admit('Refusing')]
  const untilOpen = () =>
    eventually(
      () => getOutageStatus(bedside.doctor).catch(({ code }) => ({ code })),
      ({ reading }) => reading === 'open',
      PATIENCE_MS,
    )
  async function readBoth() {
    await untilOpen()
    for (const patient of patients)
      assert.match(textOf(await bedside.breakGlass(patient)), RegExp(ALLERGEN))
  }

  const cure = cutLine(net, member)
  await untilOpen()
  const others = stele.fallback(nodes.filter((each) => each !== own))
  const { chain, account } = patients[1]
  await emergencies.setEmergencyChoices(stele.createClient({ chain, account, transport: others }), {
    optedOut: true,
  })
  await readBoth()
  tell('it reads its own charts')
  await net.kill(member, victim)
  await net.start(member, victim)
  await readBoth()
  await feeds.verify(member)
  tell('the others read all, and it reads on after a crash')
  cure()

  const entries = await bedside.verifyTrails()
  const refusing = toHex(account.id)
  for (const { decision, outage } of entries)
    assert.equal(outage.isFlagged, toHex(decision.subject) === refusing)
  await net.ready(member, 'gateway')
  tell('each read is in its trail once')
}
