// client/actions/all.ts uses `export *`, so a helper that an action file exports would become public.
import t from 'tap'
import * as actions from '../../client/actions/all.ts'
import * as onDemand from '../../client/actions/on-demand.ts'
import * as rarelyUsed from '../../client/actions/rarely-used.ts'
import { steleActions, type Client } from '../../client/index.ts'

t.test('every exported value is a function of the client', async (t) => {
  const others = Object.entries(actions).filter(
    ([, value]) => typeof value !== 'function' || !/^[^(]*\(\s*client\b/.test(String(value)),
  )
  t.strictSame(others, [])
})

t.test('steleActions binds all actions but the two generic ones', async (t) => {
  const calls: unknown[] = []
  const client = { call: async (method: string) => void calls.push(method) } as unknown as Client
  const bound = steleActions(client)
  t.strictSame(
    Object.keys(actions).filter((name) => !(name in bound)),
    ['sendAndWait', 'sendTransaction'],
  )
  await bound.getNodeInfo()
  t.strictSame(calls, ['node_info'])
})

t.test('every action that loads on demand is exported, and gets its arguments', async (t) => {
  const inOwnChunks = ['listPatients', 'registerRecord', 'storeEntries', 'uploadRecord']
  t.strictSame(Object.keys(onDemand), [...Object.keys(rarelyUsed), ...inOwnChunks].sort())
  const client = { callSigned: async (method, { account }) => [method, account] }
  const account = Uint8Array.of(7)
  t.strictSame(await onDemand.listReadBack(client, { account }), ['identity_readBack', '07'])
})
