import { InvalidArgumentError } from 'commander'
import type { Command } from 'commander'
import { SteleError } from '../../../primitives/error.ts'
import { hexBytes } from '../../support/command-options.ts'
import { bad, EXIT, explain, good, print, printJson } from '../../support/output.ts'
import { VERIFY_PARTS } from '../../../node/verify/report.ts'
import type { VerifyPart } from '../../../node/verify/report.ts'
import { decodeText, markedEncoding } from '../../../host/text.ts'
import { contextGenesis } from '../../support/contexts/context-options.ts'

interface DataOptions { readonly data?: string; readonly genesis?: string; readonly only?: readonly VerifyPart[]; readonly allowTornTail?: boolean; readonly json?: boolean }

function partsOf(value: string): VerifyPart[] {
  return value.split(',').map((name) => {
    const part = VERIFY_PARTS.find((each) => each === name.trim())
    if (part === undefined) throw new InvalidArgumentError(`Expected a comma-separated list of ${VERIFY_PARTS.join(', ')}.`)
    return part
  })
}

export function register(program: Command): void {
  const verify = program.command('verify')
    .description('verify a node\'s data folder, a receipt or a proof, offline')
    .option('--data <dir>', 'a node\'s data folder, or the folder with its config.yaml; it is only read')
    .option('--genesis <file>', 'genesis file, from a source you trust (default: the one in the node\'s configuration)')
    .option('--only <parts>', `check only these parts, separated by commas: ${VERIFY_PARTS.join(',')}`, partsOf)
    .option('--allow-torn-tail', 'accept an incomplete write at the end of the ledger, as in a copy of a running node')
    .option('--json', 'print the report as one line of JSON')
    .addHelpText('after', `
Examples:
  stele verify --data hospital-a/data
  stele verify --data /backup/hospital-a --genesis genesis.json --json
  stele verify --data hospital-a/data --only ledger,chain
  stele verify receipt receipt.json --genesis genesis.json
  stele verify proof proof.json --genesis genesis.json

Reads the whole ledger, checks every block's hashes and signatures, and executes every block again.
Also checks certificates, attestations, state, indexes and stored ciphertext. Works on a stopped
node, on a copy, or on a running node (where it skips the state database).

Exits with 0 if the data is intact, otherwise with 4. Each finding names the height, entry, segment,
offset and rule.`)
    .action(verifyFolder)
  verify.command('receipt')
    .argument('<file>', 'receipt from `stele tx receipt` or tx_receipt: JSON with a `bundle` field, hex or binary; - for standard input')
    .description('verify a receipt offline')
    .option('--genesis <file>', 'genesis file, from a source you trust')
    .option('--history <file>', 'a later proof from `stele proof`, which shows membership changes and recoveries since genesis')
    .option('--json', 'print the report as one line of JSON')
    .addHelpText('after', `
Examples:
  stele verify receipt receipt.json --genesis genesis.json
  stele verify receipt receipt.json --genesis genesis.json --history proof.json
  stele tx receipt 3f…9a --rpc http://127.0.0.1:8545 --json | stele verify receipt - --genesis genesis.json

Checks the leaf hash, the Merkle path, the block header and the attestations of a quorum of members.
With --history, also reports a block that was final but was discarded by a recovery (SUPERSEDED).
Exits with 0 if the receipt is valid, and with 4 if it is invalid or superseded.`)
    // The parent command has options of the same names and sees them first.
    .action((file: string, _options: object, command: Command) => verifyReceiptFile(file, withGenesis(command)))
  verify.command('proof')
    .argument('<file>', 'unmodified proof from `stele proof` or chain_bundle; - for standard input')
    .description('verify a proof offline')
    .option('--genesis <file>', 'genesis file, from a source you trust')
    .option('--checkpoint <hex>', 'hash of a final block that you trust, for a proof that starts there', hexBytes(32))
    .option('--json', 'print the result as one line of JSON')
    .addHelpText('after', `
Examples:
  stele verify proof proof.json --genesis genesis.json
  stele verify proof proof.json --checkpoint 5c…01 --json
  stele proof --transaction 3f…9a | stele verify proof - --genesis genesis.json

Checks every membership change, the certificate, the receipt and the state proof. Any changed byte
makes the proof invalid. Exits with 0 if the proof is valid, and with 4 if it is invalid or a
recovery discarded its block (SUPERSEDED).`)
    .action((file: string, _options: object, command: Command) => verifyProofFile(file, withGenesis(command)))
}

async function verifyFolder({ data, genesis: genesisOption, only, allowTornTail, json }: DataOptions): Promise<void> {
  if (data === undefined) throw new SteleError({ code: 'USAGE_DATA_MISSING', message: 'name what to verify: --data DIR, `receipt FILE` or `proof FILE`; see stele verify --help' })
  const [{ findPlace, findVaultConfig }, { readGenesis }, { verifyData }, { createProgressLine, formatVerifyReport }] = await Promise.all([
    import('../../../node/verify/place.ts'), import('../../../host/genesis-file.ts'), import('../../../node/verify/data.ts'), import('./verify-text.ts'),
  ])
  const place = findPlace(data, genesisOption)
  const line = createProgressLine((text) => process.stderr.write(text), () => performance.now())
  const interactive = process.stderr.isTTY && json !== true
  const abort = new AbortController()
  process.once('SIGINT', () => abort.abort(new SteleError({ code: 'VERIFY_INTERRUPTED', message: 'the verification was interrupted; nothing was changed' })))
  const report = await verifyData({
    dataDir: place.dataDir, config: findVaultConfig(data, place.dataDir), genesis: readGenesis(place.genesis), signal: abort.signal, tornTailAllowed: allowTornTail === true, ...(only === undefined ? {} : { parts: only }),
    onProgress: (progress) => { if (interactive) line.show(progress) },
  })
  if (interactive) line.clear()
  if (json === true) printJson(report)
  else print(formatVerifyReport(report))
  process.exitCode = report.sound ? EXIT.ok : EXIT.verificationFailed
}

/** The command's options; without --genesis or --checkpoint, with the current context's genesis file. */
function withGenesis(command: Command): ReturnType<Command['opts']> {
  const options = command.optsWithGlobals()
  return (options['genesis'] ?? options['checkpoint']) === undefined ? { ...options, genesis: contextGenesis() } : options
}

async function verifyReceiptFile(path: string, { genesis: genesisPath, history: historyPath, json }: { readonly genesis?: string; readonly history?: string; readonly json?: boolean }): Promise<void> {
  if (genesisPath === undefined) throw new SteleError({ code: 'USAGE_GENESIS_MISSING', message: 'give the genesis file to verify against: --genesis FILE, from a source you trust' })
  const [{ checkSaid, readReceiptFile }, { readGenesis }, { formatReceiptReport, verifyReceipt }] = await Promise.all([import('./receipt-file.ts'), import('../../../host/genesis-file.ts'), import('../../../client/verify-receipt.ts')])
  const genesis = readGenesis(genesisPath)
  const history = historyPath === undefined ? undefined : await readProof(historyPath)
  try {
    const receipt = await readReceiptFile(path)
    const report = verifyReceipt(receipt.bundle, history === undefined ? { genesis } : { genesis, history })
    checkSaid(receipt)
    if (report.superseded === true) process.exitCode = EXIT.verificationFailed
    if (json === true) return printJson({ valid: report.superseded !== true, ...report })
    print(`${good('✓')} leaf hash   ${good('✓')} Merkle path   ${good('✓')} block ${report.height}   ${good('✓')} ${report.attestedBy.length} of ${report.voters} attestations (${report.needed} needed)\n`)
    print(formatReceiptReport(report))
  } catch (error) {
    if (!(error instanceof SteleError) || error.code === 'INVARIANT_BROKEN' || error.code === 'RECEIPT_UNREADABLE') throw error
    if (json === true) printJson({ valid: false, error: { code: error.code, message: error.message, details: error.details } })
    else print(`${bad('✗')} the receipt proves nothing: ${explain(error)}\n→ ${error.code === 'CERTIFICATE_WRONG_MEMBER_SET' && history === undefined ? 'the members may have changed since genesis: give a later proof (stele proof) as --history' : 'fetch it again from another node (stele tx receipt ID --rpc URL); if that fails too, do not trust what it says'}`)
    process.exitCode = EXIT.verificationFailed
  }
}

async function readProof(path: string): Promise<Uint8Array> {
  const [{ readInput }, { PROOF_BUNDLE_LIMITS }] = await Promise.all([import('../../../host/input-file.ts'), import('../../../primitives/proof-bundle.ts')])
  const input = await readInput(path, PROOF_BUNDLE_LIMITS.textBytesMax)
  if ('rule' in input) throw new SteleError({ code: 'BUNDLE_UNREADABLE', message: 'the proof file cannot be read', details: { path, rule: input.rule }, cause: input.cause })
  return markedEncoding(input.bytes) === undefined ? input.bytes : new TextEncoder().encode(decodeText(input.bytes))
}

async function verifyProofFile(path: string, { genesis, checkpoint, json }: { readonly genesis?: string; readonly checkpoint?: Uint8Array; readonly json?: boolean }): Promise<void> {
  if ((genesis === undefined) === (checkpoint === undefined)) throw new SteleError({ code: 'USAGE_CHOICE', message: 'give exactly one of --genesis FILE, from a source you trust, and --checkpoint HASH' })
  const [{ readGenesis }, { formatProofReport, verifyProof }] = await Promise.all([import('../../../host/genesis-file.ts'), import('../../../client/verify-proof.ts')])
  const proof = await readProof(path)
  const trust = genesis === undefined ? { checkpoint: checkpoint! } : { genesis: readGenesis(genesis) }
  try {
    const report = verifyProof(proof, trust)
    const superseded = report.receipt?.superseded === true || report.state?.superseded === true
    if (superseded) process.exitCode = EXIT.verificationFailed
    if (json === true) return printJson({ valid: !superseded, ...report })
    print(`${formatProofReport(report, good('✓'))}\n${superseded ? `${bad('superseded')}: the block was final, but a recovery of the chain discarded it` : `${good('valid')}: the proof is verified`}`)
  } catch (error) {
    if (!(error instanceof SteleError) || error.code === 'INVARIANT_BROKEN') throw error
    if (json === true) printJson({ valid: false, error: { code: error.code, message: error.message, details: error.details } })
    else print(`${bad('✗')} ${bad('refused')}: the proof is invalid: ${explain(error)}\n→ fetch it again from another node (stele proof … --out FILE); if that fails too, do not trust what it says`)
    process.exitCode = EXIT.verificationFailed
  }
}
