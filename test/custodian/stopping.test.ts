import t from 'tap'
import { openDoor } from '../helpers/custodian-door.ts'

t.setTimeout(0)
const account = new Uint8Array(32)

t.test('a request that a stop interrupts may be repeated', async (t) => {
  const backUp = async () => AbortSignal.abort().throwIfAborted()
  const { client } = await openDoor(t, undefined, { backups: { backUp, busy() {} } })
  await t.rejects(client.backUp(account), { code: 'CUSTODIAN_UNREACHABLE', retryable: true })
})

t.test('a busy caller does not keep a stopping custodian open', async (t) => {
  let stopped
  const backUp = async () => void (stopped ??= door.stop())
  const { client, door } = await openDoor(t, undefined, { backups: { backUp, busy() {} } })
  await client.backUp(account)
  await t.rejects(client.backUp(account), { code: 'CUSTODIAN_UNREACHABLE' })
  await stopped
})
