// Goal: who reads a record can have proven what the ledger says of it, and nobody else can.
// Method: a permit through real blocks, and the port that answers callers.
import t from 'tap'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { sectionStateKey, stateKeyOf } from '../../../primitives/state-key.ts'
import { verifyStates } from '../../../client/verify-state.ts'
import { NodeChain } from '../../../node/api/chain.ts'
import { Head } from '../../../node/api/head.ts'
import { Clinic } from '../../helpers/clinic.ts'
import { testDirectory } from '../../helpers/directory.ts'

t.setTimeout(290_000)

t.test('a permit opens the proofs of the sections it names, and of nothing else', async (t) => {
  const clinic = await Clinic.open(testDirectory(t), 2)
  t.teardown(() => clinic.cluster.stop())
  const [patient, other] = await clinic.patients(2)
  const reader = await clinic.physician()
  const node = clinic.nodes[0]!
  const chain = new NodeChain(node, new Head(node))
  const caller = { account: toHex(reader.account), kind: 'clinician', member: 2 } as const
  const [permitted, unnamed] = [1, 0].map((section) => toHex(sectionStateKey(patient!.record, 1, section)))
  await t.rejects(chain.proofs([permitted!], caller), { code: 'RPC_FORBIDDEN' }, 'before the permit')
  await clinic.run(clinic.grant(patient!), clinic.request(reader, patient!))

  const { proof } = await chain.proofs([permitted!], caller)
  const { entries } = verifyStates(fromHex(proof), { genesis: clinic.cluster.files.genesis })
  t.match(entries, [{ key: fromHex(permitted!), value: Uint8Array }])
  t.equal((await chain.proof({ key: permitted!, atHeight: null }, caller)).presence, 'present')
  t.match(await chain.bundle({ transaction: null, key: permitted!, checkpoint: null }, caller), { bundle: String })

  const record = toHex(stateKeyOf({ kind: 'record', id: patient!.record }))
  const account = toHex(stateKeyOf({ kind: 'account', id: patient!.account }))
  for (const key of [unnamed!, record, account, toHex(sectionStateKey(other!.record, 1, 1)), toHex(sectionStateKey(patient!.record, 2, 1)), `${permitted}00`]) {
    await t.rejects(chain.proofs([permitted!, key], caller), { code: 'RPC_FORBIDDEN' }, key)
  }
  await t.rejects(chain.proof({ key: unnamed!, atHeight: null }, caller), { code: 'RPC_NOT_FOUND' })
  await t.rejects(chain.bundle({ transaction: null, key: unnamed!, checkpoint: null }, caller), { code: 'RPC_NOT_FOUND' })
  const subject = { account: toHex(patient!.account), kind: 'patient', member: 1 } as const
  t.equal((await chain.proofs([permitted!, unnamed!], subject)).proven, 2, 'the patient needs none')
})
