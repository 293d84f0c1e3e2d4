/** `stele prove`: a verifier asks, a patient proves one fact from their chart, the verifier checks. */
import { createReadStream, existsSync, writeFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { Option, type Command } from 'commander'
import { readGenesis } from '../../../host/genesis-file.ts'
import { SteleError } from '../../../primitives/error.ts'
import { chainIdOf } from '../../../primitives/genesis.ts'
import { hexBytes } from '../../../cli/support/command-options.ts'
import { portalOptions, withPortal, type PortalOptions } from '../../../cli/support/open-portal.ts'
import { good, print, printJson, say } from '../../../cli/support/output.ts'
import { urlOf } from '../../../cli/support/rpc-connection.ts'
import { dayText, usage } from '../../../cli/support/usage.ts'
import type { Statement } from '../client/index.ts'

const HELP = `
Examples:
  stele prove challenge over 18 > challenge.txt
  stele prove make --challenge challenge.txt --as ana --out proof.txt
  stele prove verify proof.txt --challenge challenge.txt --genesis genesis.json
  stele prove make vaccinated against flu --as ana          prints a link

Statements:
  over 18
  HbA1c under 6.5 % in the last 90 days                     or "over"; covers all its usual codes
  8480-6 between 90 and 140 'mm[Hg]' in the last 30 days    covers this one LOINC code
  vaccinated with 207,208                                   CVX codes, or SYSTEM|CODE

Tests with a name: HbA1c, glucose, cholesterol, haemoglobin, weight and BMI.
The members must have switched on the feature "credentials". See docs/add-ons/record-proofs.md.`

const STATEMENT = 'what to prove, in words; see below'
const CHALLENGE = "the verifier's challenge: a file, a link or its text"

interface MakeOptions extends PortalOptions {
  readonly challenge?: string
  readonly out?: string
}

interface VerifyOptions {
  readonly challenge?: string
  readonly genesis?: string
  readonly chain?: Uint8Array
  readonly json?: boolean
}

const sdk = () => import('../client/index.ts')

export function register(program: Command): void {
  const prove = program
    .command('prove')
    .description('prove your age, a result or a vaccination, and reveal nothing else')
    .addHelpText('after', HELP)
  const add = (name: string, description: string): Command =>
    prove.command(name).description(description).addHelpText('after', HELP)
  add('challenge', 'as a verifier, make a challenge for one proof; needs no node')
    .argument('<statement...>', STATEMENT)
    .option('--portal <url>', "print it as a link to this portal, the patient's", urlOf)
    .option('--json', 'print JSON')
    .action(challenge)
  portalOptions(add('make', 'as a patient, prove a statement or answer a challenge'))
    .argument('[statement...]', STATEMENT)
    .option('--challenge <challenge>', CHALLENGE)
    .option('--out <file>', 'file to write (default: print a link)')
    .action(make)
  add('verify', 'check a proof; needs no node')
    .argument('<proof>', 'a file, a link or its text')
    .option('--challenge <challenge>', `${CHALLENGE}; without it, the proof may be a copy`)
    .option('--genesis <file>', "the network's genesis file, from a source you trust")
    .addOption(
      new Option('--chain <hex>', "or the network's id")
        .argParser(hexBytes(32))
        .conflicts('genesis'),
    )
    .option('--json', 'print JSON')
    .action(verify)
}

/** Reads one byte more than the limit at most, which the SDK then refuses. */
async function textOf(given: string): Promise<string> {
  if (/stele-(?:proof|challenge)-1\.[\w-]{20}/.test(given)) return given
  const end = (await sdk()).PROOF_TEXT_MAX
  return Buffer.concat(await createReadStream(given, { end }).toArray()).toString('latin1')
}

/** Says a statement, and on a second line which codes it covers. */
async function statementText(statement: Statement): Promise<string> {
  const { describeCoverage, describeStatement } = await sdk()
  const coverage = describeCoverage(statement)
  return describeStatement(statement) + (coverage === undefined ? '' : `\n  ${coverage}`)
}

async function challenge(
  words: string[],
  options: { portal?: string; json?: boolean },
): Promise<void> {
  const { challengeLink, newChallenge, parseStatement } = await sdk()
  const statement = parseStatement(words.join(' '))
  const text = newChallenge(statement)
  const link = options.portal && challengeLink(new URL(options.portal).origin, text)
  if (options.json === true) return printJson({ statement, challenge: text, link })
  say(`asks for: ${await statementText(statement)}`)
  print(link ?? text)
}

async function make(words: string[], options: MakeOptions): Promise<void> {
  const { makeRecordProof, parseStatement, proofLink, readChallenge } = await sdk()
  const { out } = options
  if (words.length > 0 === (options.challenge !== undefined))
    throw usage('give either a statement or --challenge')
  if (out !== undefined && existsSync(out)) {
    const message = 'nothing is overwritten; choose another --out'
    throw new SteleError({ code: 'OUTPUT_EXISTS', message, details: { path: resolve(out) } })
  }
  const asked =
    options.challenge === undefined
      ? { statement: parseStatement(words.join(' ')), nonce: null }
      : readChallenge(await textOf(options.challenge))
  const { proof, link } = await withPortal(options, async ({ client, at }) => {
    const text = await makeRecordProof(client, at, asked)
    return { proof: text, link: proofLink(at.portal!, text) }
  })
  if (out !== undefined) writeFileSync(out, `${proof}\n`, { flag: 'wx', mode: 0o600 })
  if (options.json === true) return printJson({ statement: asked.statement, proof, link })
  say(`proved: ${await statementText(asked.statement)}`)
  print(out === undefined ? link : `the proof is in ${resolve(out)}`)
}

async function verify(given: string, options: VerifyOptions): Promise<void> {
  const { readChallenge, verifyRecordProof } = await sdk()
  const chain =
    options.genesis === undefined ? options.chain : chainIdOf(readGenesis(options.genesis))
  if (chain === undefined) throw usage('name the network that you trust, with --genesis or --chain')
  const asked =
    options.challenge === undefined ? undefined : readChallenge(await textOf(options.challenge))
  const report = await verifyRecordProof(await textOf(given), { chain, challenge: asked })
  if (options.json === true) return printJson(report)
  const { statement, issuer, attestedMs, expiresMs, isReplayable } = report
  print(`${good('✓')} ${await statementText(statement)}`)
  print(`  attested   on ${dayText(attestedMs)} by ${issuer.name ?? `member ${issuer.member}`}`)
  print(`  expires    ${dayText(expiresMs)}, 00:00 UTC`)
  print(
    isReplayable
      ? "  replayable no challenge was checked, so this may be a copy of another person's proof"
      : '  challenge  yours; do not use it again',
  )
  print("A patient's wallet made this proof. It does not show who gave it to you.")
}
