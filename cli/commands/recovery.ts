import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import type { Command } from 'commander'
import { toHex } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import { certificateQuorum } from '../../primitives/member-set.ts'
import { silentLogger } from '../../primitives/ports.ts'
import { recoveryBytes } from '../../primitives/recovery.ts'
import type { SignedRecovery } from '../../primitives/recovery.ts'
import { sha256 } from '../../primitives/hash.ts'
import { createSigner } from '../../primitives/signature.ts'
import { collect, integer } from '../support/command-options.ts'
import { print, printJson, say } from '../support/output.ts'
import type { Holding } from '../../node/recovery/recovery.ts'

interface NodeData { readonly config: string; readonly certificates?: readonly string[]; readonly json?: boolean }

const nodeOptions = (command: Command): Command => command
  .requiredOption('--config <file>', 'node configuration file; the node must be stopped')
  .option('--certificates <file...>', 'files from `stele recovery export` on all other surviving nodes; they are checked first', [])
  .option('--json', 'print one line of JSON')

export function register(program: Command): void {
  const recovery = program.command('recovery').description('restart the network after a majority of its nodes is permanently lost')
    .addHelpText('after', `
Examples:
  stele recovery export --config node.yaml --out certificate-1.json
  stele recovery propose --config node.yaml --members 1 5 --certificates certificate-*.json --out recovery.json
  stele recovery sign --statement recovery.json --member 1 --governance governance.json
  stele recovery open --config node.yaml --statement recovery.json --certificates certificate-*.json

1. Stop each surviving node and run export on it.
2. Run propose on the node with the newest log: the highest term, then the highest block. Export
   prints both.
3. A quorum of all members signs the statement offline. Members whose node is lost can sign too.
4. Run open on each surviving node, then start it.`)
  nodeOptions(recovery.command('export').description('export this node\'s latest block height, block hash and certificate').requiredOption('--out <file>', 'file to write and send to the other members')).action(exportCertificate)
  nodeOptions(recovery.command('propose').description('write an unsigned recovery statement').requiredOption('--members <n...>', 'numbers of the members that continue', collect(integer(1, 0xffff_ffff))).option('--height <n>', 'continue from this block even if a surviving node has later ones; those blocks are lost', integer(0, Number.MAX_SAFE_INTEGER)).requiredOption('--out <file>', 'statement file to write')).action(propose)
  recovery.command('sign').description('add a member\'s signature to a recovery statement')
    .requiredOption('--statement <file>', 'recovery statement; the signature is added to this file')
    .requiredOption('--member <n>', 'number of the signing member', integer(1, 0xffff_ffff))
    .requiredOption('--governance <file>', 'that member\'s governance key file')
    .option('--passphrase-file <file>', 'file containing the key\'s passphrase (default: STELE_PASSPHRASE, or a prompt)')
    .option('--json', 'print one line of JSON')
    .action(sign)
  nodeOptions(recovery.command('open').description('apply a signed recovery statement to a node; it takes effect at the next start').requiredOption('--statement <file>', 'the signed recovery statement')).action(open)
}

async function holding(path: string): Promise<{ readonly held: Holding; readonly dataDir: string; readonly node: number }> {
  const [{ loadConfig }, { readGenesis }, { openHolding }] = await Promise.all([import('../../node/config/config.ts'), import('../../host/genesis-file.ts'), import('../../node/recovery/recovery.ts')])
  const config = loadConfig(path)
  const logger = { ...silentLogger, info: (fields: object, phrase: string) => say(`${phrase}: ${JSON.stringify(fields)}`) }
  return { held: await openHolding(config, readGenesis(config.genesis), logger), dataDir: config.dataDir, node: config.node }
}

async function exportCertificate({ config, out, json }: NodeData & { readonly out: string }): Promise<void> {
  const [{ exportText }, { mustBeWritable }] = await Promise.all([import('../../node/recovery/import.ts'), import('../../host/files.ts')])
  mustBeWritable(out)
  const { held, node } = await holding(config)
  const { last, applied, certificate, changes, rules } = held
  await held.close()
  writeFileSync(out, exportText({ node, last, certificate, changes }), { flag: 'wx' })
  const certified = Number(certificate?.content.height ?? 0n)
  const facts = { height: last.height, block: toHex(last.block), term: last.term, applied, certified, epoch: rules.members.epoch, voters: rules.members.voters.map((voter) => ({ node: voter.node, member: voter.member })) }
  if (json === true) printJson(facts)
  else print(`newest block ${facts.height} in term ${facts.term}, applied ${applied}, certified ${certified}, epoch ${facts.epoch}`)
}

async function propose({ config, members, certificates = [], height, out, json }: NodeData & { readonly members: readonly number[]; readonly height?: number; readonly out: string }): Promise<void> {
  const [{ proposeRecovery, signingSets }, { keepPresented, mustHaveShown, readExports }, { recoveryText }, { mustBeWritable }] = await Promise.all([import('../../node/recovery/recovery.ts'), import('../../node/recovery/import.ts'), import('../../node/membership/recovery-file.ts'), import('../../host/files.ts')])
  mustBeWritable(out)
  const { held, dataDir, node } = await holding(config)
  try {
    const presented = readExports(certificates, held.rules)
    mustHaveShown(node, members, held, presented, height)
    const statement = proposeRecovery(held, members, presented, height)
    await keepPresented(dataDir, held, presented)
    const sets = signingSets(held, presented, Number(statement.height))
    const signers = new Map(sets.flatMap(({ voters }) => voters).map(({ member, governanceKey }) => [toHex(governanceKey), { member, governanceKey }]))
    writeFileSync(out, recoveryText({ statement, signatures: [] }, [...signers.values()]), { flag: 'wx' })
    const quorums = sets.map(({ voters }) => ({ needed: certificateQuorum(voters.length), members: voters.map(({ member }) => member) }))
    if (statement.lostTo > statement.height) say(`blocks ${statement.height + 1n} to ${statement.lostTo} will be discarded`)
    if (json === true) printJson({ statement: out, epoch: statement.set.epoch, height: Number(statement.height), lostTo: Number(statement.lostTo), quorums })
    else print(`epoch ${statement.set.epoch} from block ${statement.height} with members ${members.join(', ')}: ${quorums.map((each) => `${each.needed} of the members ${each.members.join(', ')}`).join(' and ')} must sign ${out}`)
  } finally {
    await held.close()
  }
}

/** One signature per key and epoch: what was signed stands beside the keystore, and another statement of that epoch is refused. */
function remember(governance: string, { statement }: SignedRecovery, message: Uint8Array): void {
  const path = `${governance}.epoch-${statement.set.epoch}`
  const digest = toHex(sha256(message))
  if (!existsSync(path)) writeFileSync(path, `${digest}\n`, { flag: 'wx', mode: 0o600, flush: true })
  else if (readFileSync(path, 'utf8').trim() !== digest) throw new SteleError({ code: 'RECOVERY_SIGNED_BEFORE', message: 'this key has already signed a different statement for the same epoch', details: { epoch: statement.set.epoch, record: path } })
}

async function sign({ statement: path, member, governance, passphraseFile, json }: { readonly statement: string; readonly member: number; readonly governance: string; readonly passphraseFile?: string; readonly json?: boolean }): Promise<void> {
  const [{ mustBeSigner, readUnsigned, recoveryText }, { readGovernanceKey }] = await Promise.all([import('../../node/membership/recovery-file.ts'), import('../../keystore/governance-key.ts')])
  const { recovery, signers } = readUnsigned(path)
  const { statement: { height, lostTo, set } } = recovery
  say(`signing: epoch ${set.epoch} continues from block ${height} with members ${set.voters.map((voter) => voter.member).join(', ')}${lostTo > height ? `; blocks ${height + 1n} to ${lostTo} will be discarded` : ''}`)
  const signer = createSigner(await readGovernanceKey(governance, passphraseFile, {}))
  mustBeSigner(signers, member, signer.publicKey)
  const message = recoveryBytes(recovery.statement.chain, recovery.statement)
  remember(governance, recovery, message)
  const signatures = [...recovery.signatures.filter((each) => each.member !== member), { member, signature: signer.sign(message) }].sort((a, b) => a.member - b.member)
  // Whole or as it was: it holds the signatures of others.
  writeFileSync(`${path}.new`, recoveryText({ ...recovery, signatures }, signers), { flush: true })
  renameSync(`${path}.new`, path)
  if (json === true) printJson({ statement: path, signatures: signatures.map((each) => each.member) })
  else print(`signed by members ${signatures.map((each) => each.member).join(', ')}`)
}

async function open({ config, statement: path, certificates = [], json }: NodeData & { readonly statement: string }): Promise<void> {
  const [{ openRecovery }, { keepPresented, readExports }, { readRecoveryFile }] = await Promise.all([import('../../node/recovery/recovery.ts'), import('../../node/recovery/import.ts'), import('../../node/membership/recovery-file.ts')])
  const recovery = readRecoveryFile(path)
  const { held, dataDir } = await holding(config)
  try {
    const presented = readExports(certificates, held.rules)
    // Kept before anything is decided: what was presented can be looked up whatever comes of it.
    const folder = await keepPresented(dataDir, held, presented)
    const { cutFrom } = await openRecovery({ dataDir }, held, recovery, presented)
    say(`${presented.certificates.length} supplied certificates are saved in ${folder}`)
    if (cutFrom !== undefined) say(`blocks from ${cutFrom} onward were removed`)
    if (json === true) printJson({ epoch: recovery.statement.set.epoch, height: Number(recovery.statement.height), cutFrom: cutFrom ?? null })
    else print(`epoch ${recovery.statement.set.epoch} begins from block ${recovery.statement.height} when the node starts`)
  } finally {
    await held.close()
  }
}
