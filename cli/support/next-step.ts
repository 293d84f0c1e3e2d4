import { AUTHORISATION_CODES, builtInRegistry, RUNTIME_CODES } from '../../contracts/index.ts'
import { ERROR_TABLES } from './error-tables.ts'
import { tlsHint } from './tls-hint.ts'

type Table = Readonly<Record<string, string>>

/** Advice for the command line, for codes whose own text is written for SDK and RPC callers. */
const HINTS: Table = {
  CLIENT_UNREACHABLE: 'Give the URL of a running node with --rpc, or check the saved one with `stele context show`. `stele up` starts a network to try.',
  CLIENT_WALLET_INVALID: 'If the account is not enrolled yet, have the institution enrol your card, then save the account id with `stele wallet enrolled`. `stele wallet show` lists your accounts.',
  CLIENT_ACCESS_DENIED: 'Check the patient and record ids, that a consent covers this record and purpose and was not revoked, and that your institution has certified your role (`stele identity certify`). An anonymous request also needs the patient\'s `stele consent anonymous`.',
  CLIENT_SEARCH_FORBIDDEN: 'Check --purpose: the default is TREAT, and research is HRESCH. Otherwise ask your institution whether it has certified your role.',
  RPC_UNAUTHENTICATED: 'The node did not accept the signature. Check that the account id belongs to this wallet (`stele wallet show`, `stele wallet enrolled`), that the account is not suspended or recovered to another wallet, and that your clock is correct.',
}

const ERRORS: readonly Table[] = [HINTS, ...ERROR_TABLES]
/** Where contracts share a code, the text is that of the first by name. */
const CONTRACTS = builtInRegistry().contracts().toSorted((a, b) => a.name.localeCompare(b.name, 'en'))
const RESULTS: readonly Table[] = [AUTHORISATION_CODES, RUNTIME_CODES, ...CONTRACTS.map(({ codes }) => codes)]

const textOf = (tables: readonly Table[], code: string): string | undefined => tables.find((table) => Object.hasOwn(table, code))?.[code]

function reviewHint({ review, reason, status }: Readonly<Record<string, unknown>>): string {
  const approve = `\`stele identity review approve ${String(review)}\``
  if (status === 'rejected') return `If the rejection was a mistake, run ${approve} and repeat this command.`
  const shortcut = reason === 'duplicate' ? ' For a second account of the same person, --same-person does both.' : ''
  return `Check the identifier against the person's documents. If it is theirs, run ${approve} and repeat this command.${shortcut}`
}

/** What an error code means and what to do next, from the code tables; of a transaction that had no effect, what its result means. Undefined for a code that stands in none of them. */
export function nextStep(code: string, details: Readonly<Record<string, unknown>> = {}, addOnErrors: readonly Table[] = []): string | undefined {
  const { result } = details
  if (code === 'CLIENT_UNREACHABLE' && tlsHint(details) !== undefined) return tlsHint(details)
  if (code === 'CLIENT_UNREACHABLE' && details['portal'] !== undefined) return "The institution's gateway does not answer. Check that it runs, and that its portal can be reached from here."
  if (code === 'PATIENT_MISMATCH' && details['review'] !== undefined) return reviewHint(details)
  return code === 'CLIENT_TX_FAILED' && typeof result === 'string' ? textOf(RESULTS, result) : textOf([...ERRORS, ...addOnErrors], code)
}
