/** Switches the coin on, and signs payments from many coin accounts to the three institutions. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { coin as coinAddOn } from '../add-ons/coin/index.ts'
import type { Account } from '../client/account.ts'
import { chainFromGenesis } from '../client/chain.ts'
import { createClient } from '../client/create-client.ts'
import { voteOnFeature } from '../client/features/index.ts'
import { http } from '../client/transports/http.ts'
import { monthAt } from '../contracts/coin/months.ts'
import { readKeys } from '../keystore/keys.ts'
import { coinAccountId, coinCalls } from '../primitives/calls/coin.ts'
import type { CallArgs, CallName } from '../primitives/calls/index.ts'
import { encode, type Schema } from '../primitives/codec.ts'
import { createSigner, ed25519KeyId } from '../primitives/signature.ts'
import { createTransaction, type Transaction } from '../primitives/transaction.ts'
import { measureLatency } from './latency.ts'
import type { BenchNetwork } from './network.ts'
import { BATCHED, offerLoad } from './throughput.ts'
import { enrolments, random, validUntil, type Institutions } from './transactions.ts'

export const PAYERS = 1000

/** Returns a function that signs so many transfers. */
export async function fundPayers(
  network: BenchNetwork,
  institutions: Institutions,
): Promise<(count: number) => Transaction[]> {
  const { genesis, chain, accounts } = institutions
  // A vote reads the state, and a chain with no final block can prove nothing.
  await measureLatency(network, enrolments(institutions, 3), 'final')
  const settings = coinAddOn.sampleFeature!.settings
  for (const [i, { name }] of genesis.members.entries()) {
    const folder = join(network.directory, name)
    const passphrase = readFileSync(join(folder, 'passphrase'), 'utf8').trim()
    const { governance } = await readKeys(join(folder, 'governance.json'), 'governance', passphrase)
    const transport = http(network.nodes[i]!.process.rpc)
    const client = createClient({
      transport,
      chain: chainFromGenesis(genesis),
      account: accounts[i]!,
    })
    const vote = await voteOnFeature(client, { on: true, settings }, createSigner(governance))
    if (vote.inForce) break
  }
  function sign<N extends CallName<'coin'>>(
    from: Account,
    call: N,
    value: CallArgs<'coin', N>,
  ): Transaction {
    const args = encode(coinCalls[call] as Schema<unknown>, value)
    const body = { chain, account: from.id, contract: 'coin', call, args, salt: random(16) }
    return createTransaction({ ...body, validUntil: validUntil() }, from.signer)
  }
  const payers = Array.from({ length: PAYERS }, () => {
    const signer = createSigner(random(32))
    const keys = { signKey: ed25519KeyId(signer.publicKey), sealKey: random(32) }
    return { id: coinAccountId(keys.signKey, keys.sealKey), signer, keys }
  })
  const confirmer = accounts[0]!
  const month = monthAt(BigInt(Date.now()))
  await offerLoad(
    network,
    payers.map(({ keys }) => sign(confirmer, 'open', keys)),
    BATCHED,
  )
  const fees = payers.map(({ id }) => sign(confirmer, 'confirmFee', { account: id, month }))
  await offerLoad(network, fees, BATCHED)
  return (count) =>
    Array.from({ length: count }, (_, i) => {
      const to = accounts[i % accounts.length]!.id
      return sign(payers[i % PAYERS]!, 'transfer', { to, amount: 1n, reference: random(32) })
    })
}
