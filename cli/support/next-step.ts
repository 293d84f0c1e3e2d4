import { CEDAR_ERRORS } from '../../cedar/errors.ts'
import { FEATURE_ERRORS } from '../../client/features/errors.ts'
import { COIN_ERRORS } from '../../client/coin/errors.ts'
import { OPENING_ERRORS } from '../../client/credentials/errors.ts'
import { ISSUER_ERRORS } from '../../gateway/credentials/errors.ts'
import { FACT_ERRORS } from '../../privacy/record-proofs/errors.ts'
import { ANONYMIZATION_ERRORS } from '../../contracts/anonymization/errors.ts'
import { AUTHORISATION_CODES, builtInRegistry, RUNTIME_CODES } from '../../contracts/index.ts'
import { CCDA_ERRORS } from '../../interop/ccda/errors.ts'
import { INTEROP_ERRORS } from '../../interop/errors.ts'
import { HL7V2_ERRORS } from '../../interop/hl7v2/errors.ts'
import { WEARABLE_ERRORS } from '../../interop/wearables/errors.ts'
import { STEWARD_ERRORS } from '../../datasets/anonymize/errors.ts'
import { ARCHIVE_ERRORS } from '../../node/archive/errors.ts'
import { BACKUP_ERRORS } from '../../node/backup/errors.ts'
import { COMMAND_ERRORS } from './errors.ts'
import { tlsHint } from './tls-hint.ts'
import { CUSTODIAN_ERRORS } from '../../custodian/errors.ts'
import { TLS_ERRORS } from '../../host/tls-errors.ts'
import { NODE_ERRORS } from '../../node/errors.ts'
import { HOLD_ERRORS } from '../../node/divergence/errors.ts'
import { KEYSTORE_ERRORS } from '../../keystore/errors.ts'
import { CHART_NODE_ERRORS } from '../../node/charts/errors.ts'
import { REPAIR_ERRORS } from '../../node/repair/errors.ts'
import { VERIFY_ERRORS } from '../../node/verify/errors.ts'
import { P2P_ERRORS } from '../../p2p/errors.ts'
import { PRIMITIVES_ERRORS } from '../../primitives/errors.ts'
import { RPC_ERRORS } from '../../rpc/errors.ts'
import { LEDGER_ERRORS } from '../../state/ledger/errors.ts'
import { SNAPSHOT_ERRORS } from '../../state/snapshot/errors.ts'
import { WORLD_ERRORS } from '../../state/db/errors.ts'
import { S3_ERRORS } from '../../host/s3/errors.ts'
import { VAULT_DRIVER_ERRORS } from '../../vault/s3/errors.ts'
import { VAULT_ERRORS } from '../../vault/errors.ts'

type Table = Readonly<Record<string, string>>

/** Advice for the command line, for codes whose own text is written for SDK and RPC callers. */
const HINTS: Table = {
  CLIENT_UNREACHABLE: 'Give the URL of a running node with --rpc, or check the saved one with `stele context show`. `stele up` starts a network to try.',
  CLIENT_WALLET_INVALID: 'If the account is not enrolled yet, have the institution enrol your card, then save the account id with `stele wallet enrolled`. `stele wallet show` lists your accounts.',
  CLIENT_ACCESS_DENIED: 'Check the patient and record ids, that a consent covers this record and purpose and was not revoked, and that your institution has certified your role (`stele identity certify`). An anonymous request also needs the patient\'s `stele consent anonymous`.',
  CLIENT_SEARCH_FORBIDDEN: 'Check --purpose: the default is TREAT, and research is HRESCH. Otherwise ask your institution whether it has certified your role.',
  RPC_UNAUTHENTICATED: 'The node did not accept the signature. Check that the account id belongs to this wallet (`stele wallet show`, `stele wallet enrolled`), that the account is not suspended or recovered to another wallet, and that your clock is correct.',
}

const ERRORS: readonly Table[] = [
  FEATURE_ERRORS, COIN_ERRORS, OPENING_ERRORS, ISSUER_ERRORS, FACT_ERRORS,
  HINTS, COMMAND_ERRORS, STEWARD_ERRORS, INTEROP_ERRORS, HL7V2_ERRORS, WEARABLE_ERRORS, ANONYMIZATION_ERRORS, VERIFY_ERRORS, NODE_ERRORS, HOLD_ERRORS, KEYSTORE_ERRORS, CUSTODIAN_ERRORS, CHART_NODE_ERRORS, ARCHIVE_ERRORS, SNAPSHOT_ERRORS, REPAIR_ERRORS,
  BACKUP_ERRORS,
  CCDA_ERRORS,
  TLS_ERRORS,
  P2P_ERRORS, LEDGER_ERRORS, WORLD_ERRORS, VAULT_ERRORS, VAULT_DRIVER_ERRORS, S3_ERRORS, RPC_ERRORS, PRIMITIVES_ERRORS, CEDAR_ERRORS,
]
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
export function nextStep(code: string, details: Readonly<Record<string, unknown>> = {}): string | undefined {
  const { result } = details
  if (code === 'CLIENT_UNREACHABLE' && tlsHint(details) !== undefined) return tlsHint(details)
  if (code === 'PATIENT_MISMATCH' && details['review'] !== undefined) return reviewHint(details)
  return code === 'CLIENT_TX_FAILED' && typeof result === 'string' ? textOf(RESULTS, result) : textOf(ERRORS, code)
}
