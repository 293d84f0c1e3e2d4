import { existsSync, writeFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { InvalidArgumentError, Option } from 'commander'
import type { Command } from 'commander'
import { namingTransaction } from '../../../client/errors.ts'
import { unlessDown } from '../../../client/transports/outage.ts'
import type { RequestOptions } from '../../../client/transports/transport.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { SteleError } from '../../../primitives/error.ts'
import type { RpcTxCancellation, RpcTxStatus } from '../../../primitives/rpc-types.ts'
import { hexBytes, openPerson } from '../../support/command-options.ts'
import { personOptions } from '../../support/options/network-options.ts'
import type { PersonOptions } from '../../support/command-options.ts'
import { bad, EXIT, good, print, printJson } from '../../support/output.ts'
import { connect, withRpcOption } from '../../support/rpc-connection.ts'

interface Common { readonly rpc?: string; readonly json?: boolean }
type Wait = 'accepted' | 'committed' | 'final'

/** Longest wait that a node takes in one call, in ms. */
const POLL_MS_MAX = 30_000

function idOf(value: string): string {
  if (!/^[0-9a-f]{64}$/.test(value)) throw new InvalidArgumentError('Expected 64 digits of lower-case hex, as printed by `stele tx send`.')
  return value
}

function seconds(value: string): number {
  const number = Number(value)
  if (!Number.isFinite(number) || number < 0 || number > 3600) throw new InvalidArgumentError('Expected a number of seconds, at most 3600.')
  return number
}

export function register(program: Command): void {
  const tx = program.command('tx').description('send signed transactions, track them and fetch their receipts').addHelpText('after', `
Examples:
  stele tx send grant.tx --wait final
  stele tx status 3f…9a
  stele tx wait 3f…9a --until final --timeout 30
  stele tx receipt 3f…9a --out receipt.json && stele verify receipt receipt.json --genesis genesis.json`)
  const common = (command: Command): Command => withRpcOption(command).option('--json', 'print the node\'s response as one line of JSON')
  common(tx.command('send').argument('<file>', 'signed transaction: binary, hex, or JSON with a `transaction` field; - for standard input').description('send a signed transaction; sending it again is safe'))
    .addOption(new Option('--wait <state>', 'wait until the transaction reaches this state').choices(['accepted', 'committed', 'final']).default('accepted'))
    .option('--timeout <s>', 'timeout in seconds; a timeout means that the outcome is unknown, not that the transaction failed', seconds, 30)
    .addHelpText('after', '\nExamples:\n  stele tx send grant.tx\n  cat grant.hex | stele tx send - --wait final --rpc http://127.0.0.1:8500')
    .action(send)
  common(tx.command('status').argument('<id>', 'transaction id', idOf).description('show a transaction\'s status on this node'))
    .addHelpText('after', '\nExamples:\n  stele tx status 3f…9a --json')
    .action(status)
  common(tx.command('wait').argument('<id>', 'transaction id', idOf).description('wait until a transaction is committed or final'))
    .addOption(new Option('--until <state>', 'state to wait for').choices(['committed', 'final']).default('final'))
    .option('--timeout <s>', 'timeout in seconds', seconds, 60)
    .addHelpText('after', '\nExamples:\n  stele tx wait 3f…9a --until committed --timeout 10\n\nExits with 0 when the state is reached, 1 if the transaction failed or expired, 3 on timeout or if the network is down.')
    .action(wait)
  personOptions(tx.command('cancel').argument('<id>', 'transaction id', hexBytes(32)).description('cancel a pending transaction; only the account that signed it can do this'))
    .addHelpText('after', `
Examples:
  stele tx cancel 3f…9a --wallet ana.json

Exit codes:
  0  every voting node dropped the transaction and will not accept it again
  1  it is already in a block, or no node had it
  3  some nodes did not respond and may still include it

Cancellation is certain only once the transaction has expired. Check with \`stele tx status ID\`.`)
    .action(cancel)
  common(tx.command('receipt').argument('<id>', 'transaction id', idOf).description('fetch the receipt that proves a transaction\'s result'))
    .option('--out <file>', 'file to write (default: standard output)')
    .addHelpText('after', '\nExamples:\n  stele tx receipt 3f…9a --out receipt.json\n  stele verify receipt receipt.json --genesis genesis.json')
    .action(receipt)
}

async function send(path: string, { rpc, json, wait: until, timeout }: Common & { readonly wait: Wait; readonly timeout: number }): Promise<void> {
  const { readTransactionFile } = await import('./transaction-file.ts')
  const bytes = await readTransactionFile(path)
  const node = connect(rpc)
  const answer = await node.call('tx_send', { transaction: toHex(bytes) })
  if (until === 'accepted' || timeout === 0) return show(answer, json === true)
  return finish(await waitFor(rpc, answer.id, until, timeout), until, json === true)
}

async function status(id: string, { rpc, json }: Common): Promise<void> {
  show(await connect(rpc).call('tx_status', { id }), json === true)
}

async function wait(id: string, { rpc, json, until, timeout }: Common & { readonly until: 'committed' | 'final'; readonly timeout: number }): Promise<void> {
  finish(await waitFor(rpc, id, until, timeout), until, json === true)
}

/** Long polls until the state is reached, the transaction has expired, or the time is over. */
async function waitFor(rpc: string | undefined, id: string, until: 'committed' | 'final', timeoutS: number): Promise<RpcTxStatus> {
  const node = connect(rpc)
  const deadline = performance.now() + timeoutS * 1000
  const needed = until === 'final' ? 'finality' : 'commits'
  for (;;) {
    const leftMs = Math.max(0, Math.min(POLL_MS_MAX, Math.round(deadline - performance.now())))
    const poll = (options: RequestOptions): Promise<RpcTxStatus> => node.call('tx_wait', { id, until, timeoutMs: leftMs }, options)
    const answer = await namingTransaction(id, () => unlessDown(node.transport, needed, { timeoutMs: leftMs + 5_000 }, poll))
    if (isReached(answer, until) || answer.status === 'expired' || performance.now() >= deadline) return answer
  }
}

function isReached({ status: state, final }: RpcTxStatus, until: 'committed' | 'final'): boolean {
  return until === 'final' ? final : state === 'committed' || state === 'final' || state === 'failed'
}

function finish(answer: RpcTxStatus, until: 'committed' | 'final', json: boolean): void {
  show(answer, json)
  const effective = answer.code === null || answer.code === 'OK'
  if (answer.status === 'expired' || (isReached(answer, until) && !effective)) process.exitCode = EXIT.failure
  else if (!isReached(answer, until)) process.exitCode = EXIT.notReady
}

function show(answer: RpcTxStatus, json: boolean): void {
  if (json) return printJson(answer)
  const { id, status: state, height, position, code, final } = answer
  const where = height === null ? '' : ` · block ${height}${position === null ? '' : `, position ${position}`}`
  const result = code === null ? '' : ` · ${code === 'OK' ? good('OK') : `${bad(code)} (no effect)`}`
  print(`${id}\n${state}${where}${result}${final && state !== 'final' ? ' · final' : ''}`)
  if (state === 'unknown') print('this node does not know the transaction, which does not mean that it failed: send the same bytes again, or ask another node')
  if (answer.firstHeight !== undefined) print(`it lacks the blocks below ${answer.firstHeight}, and one of those may hold the transaction`)
}

const OUTCOMES: Readonly<Record<RpcTxCancellation['outcome'], string>> = {
  withdrawn: 'withdrawn: every voting node has dropped it and will not accept it again',
  partly: 'withdrawn in part: nodes that did not respond may still include it until it expires',
  tooLate: 'too late: it is already in a block; see `stele tx status`',
  unknown: 'no voting node had it; they all reject it from now on',
}

async function cancel(id: Uint8Array, options: PersonOptions): Promise<void> {
  const [{ client }, { cancelTransaction }] = await Promise.all([openPerson(options), import('../../../client/actions/send-transaction.ts')])
  const answer = await cancelTransaction(client, id)
  await client.transport.close()
  if (options.json === true) printJson(answer)
  else print(`${OUTCOMES[answer.outcome]}\n${answer.nodes.map(({ node, answer: said }) => `node ${node}: ${said}`).join('\n')}`)
  if (answer.outcome !== 'withdrawn') process.exitCode = answer.outcome === 'partly' ? EXIT.notReady : EXIT.failure
}

async function receipt(id: string, { rpc, json, out }: Common & { readonly out?: string }): Promise<void> {
  if (out !== undefined && existsSync(out)) throw new SteleError({ code: 'OUTPUT_EXISTS', message: 'nothing is overwritten; choose another --out', details: { path: resolve(out) } })
  const answer = await connect(rpc).call('tx_receipt', { id })
  if (out !== undefined) writeFileSync(out, `${JSON.stringify(answer)}\n`, { flag: 'wx' })
  if (json === true || out === undefined) printJson(answer)
  else print(`receipt of ${id} is in ${resolve(out)}\nnext    stele verify receipt ${out} --genesis genesis.json`)
  if (answer.bundle === null) {
    process.exitCode = EXIT.notReady
    if (json !== true) process.stderr.write('stele: its block is not final yet, so this proves nothing; wait with: stele tx wait ID --until final\n')
  }
}
