import { Command, CommanderError } from 'commander'
import { errorCode, SteleError } from '../primitives/error.ts'
import { loadErrorTables, type AddOn, type TopCommand } from './support/add-on.ts'
import { EXIT, explain, printJson, say } from './support/output.ts'
import { translateUncaught } from '../host/source-stacks.ts'
import { STELE_VERSION } from '../host/version.ts'

translateUncaught()

/**
 * Every command of the core, under its heading in `stele --help`. Each is the path of a module in `commands/`,
 * and ends in the command's name. Run `npm run docs` after adding one or changing its description.
 */
const GROUPS: Readonly<Record<string, readonly string[]>> = {
  'Getting started:': ['up', 'docs', 'demo', 'dev', 'context'],
  'Patients:': ['wallet/wallet', 'consent/consent', 'audit/audit', 'guardian/guardian', 'representative', 'notices', 'patient/patient'],
  'Clinicians:': ['patients', 'chart/chart', 'emergency/emergency', 'record/record', 'access/access'],
  'Hospital staff:': ['invite', 'identity/identity', 'staff/staff', 'custodian', 'custody/custody', 'erasure', 'gateway', 'client', 'feed'],
  'Researchers and data stewards:': ['search/search', 'credential/credential', 'dataset/dataset', 'deidentify/deidentify', 'anonymize'],
  'Node operators:': ['setup', 'network/network', 'run', 'keygen', 'backup/key', 'init', 'start', 'status/status', 'health/health', 'doctor/doctor', 'outage/outage', 'node', 'member/member', 'policy/policy', 'feature/feature', 'backup/backup', 'backup/restore', 'vault/vault', 'snapshot', 'archive', 'hold', 'recovery'],
  'Auditors and developers:': ['alerts', 'verify/verify', 'proof', 'tx/tx'],
}

export const listCommands = (addOns: readonly AddOn[]): (TopCommand & { readonly group: string })[] => [
  ...Object.entries(GROUPS).flatMap(([group, paths]) =>
    paths.map((path) => ({ name: path.split('/').at(-1)!, load: () => import(`./commands/${path}.ts`), group })),
  ),
  ...addOns.map(({ command }) => ({ ...command, group: 'Add-ons:' })),
]

/** Runs the command line; returns the exit code. 0 ok, 1 failure, 2 usage, 3 not ready or no quorum, 4 verification failed. */
export async function runProgram(argv: readonly string[], addOns: readonly AddOn[], summaries: Readonly<Record<string, string>>): Promise<number> {
  const program = new Command('stele')
  program
    .description('Permissioned ledger node for sharing medical data between institutions')
    .version(argv[2] === '--version' || argv[2] === '-V' ? (await import('../host/build-version.ts')).buildVersion() : STELE_VERSION)
    .exitOverride()
    // Else `--version` of a command would print the program's own.
    .enablePositionalOptions()
    .showSuggestionAfterError()
    .addHelpText('after', `
Examples:
  stele up                                start four local institutions with sample people
  stele status --cluster                  show the status of every node
  stele consent grant --help              show the options and examples of a command
  stele verify --data DIR                 check a node's data for damage
  stele anonymize table.csv --k 10 --qi age,zip --out release.csv
  stele verify receipt receipt.json --genesis genesis.json
  stele verify proof proof.json --genesis genesis.json

New to Stele? Run \`stele up\` and try the commands that it prints, or watch \`stele demo\`.

Exit codes: 0 ok, 1 failure, 2 usage, 3 not ready or no quorum, 4 verification failed, 5 incomplete`)
  program.commandsGroup('Help:').helpCommand(true)
  // Only the named command is loaded. The overview and suggestions need just the others' summaries.
  const [first, second] = argv.slice(2).filter((argument) => argument !== '--')
  for (const { name, load, group } of listCommands(addOns)) {
    program.commandsGroup(group)
    if (name === (first === 'help' ? second : first)) (await load()).register(program, addOns)
    else program.command(name).description(summaries[name]!)
  }
  try {
    refuseEmpty(argv.slice(2))
    await program.parseAsync(argv)
    return Number(process.exitCode ?? EXIT.ok)
  } catch (error) {
    return await report(error, argv.includes('--json'), addOns)
  }
}

/** A variable of a script that holds nothing would otherwise mean the present folder, or zero. */
function refuseEmpty(args: readonly string[]): void {
  const at = args.findIndex((argument) => argument === '' || /^--[a-z-]+=$/.test(argument))
  if (at >= 0) throw new SteleError({ code: 'USAGE_EMPTY', message: 'an argument is empty', details: { place: at + 1, after: args[at] === '' ? args[at - 1] : args[at] } })
}

async function report(thrown: unknown, json: boolean, addOns: readonly AddOn[]): Promise<number> {
  if (thrown instanceof CommanderError) return thrown.exitCode === 0 ? EXIT.ok : EXIT.usage
  const error = fromSystem(thrown)
  if (json && error instanceof SteleError) printJson({ error: { code: error.code, message: error.message, details: error.details, retryable: error.retryable } })
  else {
    const { nextStep } = await import('./support/next-step.ts')
    const text = explain(error)
    const next = error instanceof SteleError ? nextStep(error.code, error.details, await loadErrorTables(addOns)) : undefined
    say(`stele: ${text}${next === undefined || text.includes(next) ? '' : `\n→ ${next}`}`)
  }
  return exitCodeOf(error)
}

/** What the operating system refused and no command foresaw, as an error of ours that names call, path and reason. */
function fromSystem(error: unknown): unknown {
  if (error instanceof SteleError || !(error instanceof Error) || !('syscall' in error)) return error
  const { syscall, path, dest } = error as NodeJS.ErrnoException & { readonly dest?: string }
  return new SteleError({ code: 'SYSTEM_REFUSED', message: 'the operating system rejected an operation', details: { reason: errorCode(error), call: syscall, path, to: dest }, cause: error })
}

function exitCodeOf(error: unknown): number {
  const code = error instanceof SteleError ? error.code : ''
  if (code.startsWith('USAGE_') || code === 'SEARCH_TERM_INVALID' || code === 'SEARCH_CURSOR_INVALID') return EXIT.usage
  if (code === 'NO_LEADER' || code === 'CLIENT_UNREACHABLE' || code === 'CLIENT_TIMED_OUT' || code === 'CLIENT_NETWORK_DOWN' || code === 'CLIENT_SEARCH_UNANSWERED') return EXIT.notReady
  if (code.startsWith('PROOF_') || code.startsWith('CERTIFICATE_') || code === 'VERIFY_DAMAGED' || code === 'BACKUP_DAMAGED' || code === 'BACKUP_INCOMPLETE' || code === 'DEVICE_PROOF_INVALID') return EXIT.verificationFailed
  return EXIT.failure
}
