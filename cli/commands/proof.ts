import { existsSync, writeFileSync } from 'node:fs'
import { resolve } from 'node:path'
import type { Command } from 'commander'
import { SteleError } from '../../primitives/error.ts'
import { hexBytes, openNodes, openPerson } from '../support/command-options.ts'
import { nodeOptions } from '../support/options/network-options.ts'
import type { NodeOptions, PersonOptions } from '../support/command-options.ts'
import { good, print, printJson, say } from '../support/output.ts'
import { accountId, consentId, recordId } from '../support/names/references.ts'

interface ProofOptions extends NodeOptions {
  readonly transaction?: Uint8Array
  readonly account?: Uint8Array
  readonly consent?: Uint8Array
  readonly record?: Uint8Array
  readonly key?: string
  readonly checkpoint?: Uint8Array
  readonly wallet?: string
  readonly passphraseFile?: string
  readonly out?: string
}

export function register(program: Command): void {
  nodeOptions(program.command('proof')
    .description('download a proof of a transaction or of ledger state, which anyone can verify offline')
    .option('--transaction <hex>', 'prove the result of this transaction', hexBytes(32))
    .option('--account <hex>', 'prove the state of this account, or that it does not exist', accountId)
    .option('--consent <hex>', 'prove the state of this consent, or that it does not exist', consentId)
    .option('--record <hex>', 'prove the state of this record, or that it does not exist', recordId)
    .option('--key <hex>', 'prove the value of this raw state key, or that it has none')
    .option('--checkpoint <hex>', 'start the proof at this final block, which the verifier already trusts, instead of at genesis', hexBytes(32))
    .option('--wallet <file>', 'wallet that signs the request; required for state, which only authorised accounts may read')
    .option('--passphrase-file <file>', 'file containing the wallet\'s passphrase (default: STELE_PASSPHRASE, or a prompt)')
    .option('--out <file>', 'file to write (default: standard output)'), { actor: 'person', isActorNeeded: ({ account, consent, record, key }) => (account ?? consent ?? record ?? key) !== undefined })
    .addHelpText('after', `
Examples:
  stele proof --transaction 3f…9a --genesis genesis.json --out proof.json
  stele proof --consent 81…c2 --wallet ana.json --genesis genesis.json --out consent.json
  stele verify proof proof.json --genesis genesis.json

The proof is verified before it is written. Changing any byte, even white space, invalidates it.`)
    .action(run)
}

async function run(options: ProofOptions): Promise<void> {
  const { out, transaction, checkpoint } = options
  if (out !== undefined && existsSync(out)) throw new SteleError({ code: 'OUTPUT_EXISTS', message: 'nothing is overwritten; choose another --out', details: { path: resolve(out) } })
  const state = stateOf(options)
  if (transaction === undefined && state === undefined) throw new SteleError({ code: 'USAGE_CHOICE', message: 'name what to prove: --transaction, or one of --account, --consent, --record and --key' })
  if (state !== undefined && options.wallet === undefined) throw new SteleError({ code: 'USAGE_CHOICE', message: 'only authorised accounts can get a proof of state: give a wallet with --wallet' })
  const [{ getProof }, { formatProofReport }] = await Promise.all([import('../../client/actions/get-proof.ts'), import('../../client/verify-proof.ts')])
  const client = options.wallet === undefined ? await openNodes(options) : (await openPerson(options as PersonOptions)).client
  const { text, report } = await getProof(client, { ...(transaction && { transaction }), ...(state && { state }), ...(checkpoint && { checkpoint }) })
  await client.transport.close()
  if (out === undefined) return void process.stdout.write(text)
  writeFileSync(out, text, { flag: 'wx' })
  if (options.json === true) return printJson({ path: resolve(out), ...report })
  print(formatProofReport(report, good('✓')))
  say(`the proof is in ${resolve(out)}\nnext    stele verify proof ${out} ${checkpoint === undefined ? '--genesis genesis.json' : '--checkpoint HASH'}`)
}

function stateOf({ account, consent, record, key }: ProofOptions): { readonly kind: 'account' | 'consent' | 'record'; readonly id: Uint8Array } | { readonly key: Uint8Array } | undefined {
  const named = [
    ...(account === undefined ? [] : [{ kind: 'account' as const, id: account }]), ...(consent === undefined ? [] : [{ kind: 'consent' as const, id: consent }]),
    ...(record === undefined ? [] : [{ kind: 'record' as const, id: record }]), ...(key === undefined ? [] : [{ key: hexBytes(key.length / 2)(key) }]),
  ]
  if (named.length > 1) throw new SteleError({ code: 'USAGE_CHOICE', message: 'a proof shows one of --account, --consent, --record and --key' })
  return named[0]
}
