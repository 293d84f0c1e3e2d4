/** Imports an uploaded file as `stele record put` does, and can first enrol its patients. */
import { getDirectories } from '../../../client/actions/staff/get-directories.ts'
import type { Authorship } from '../../../client/packs/descriptor.ts'
import type {
  ImportChoices,
  ImportResult,
  ImportStatus,
  Upload,
} from '../../../client/portal/imports.ts'
import { importFhir } from '../../../institution/ingest/fhir-import.ts'
import type { Institution } from '../../../institution/core/institution.ts'
import { recordNumbersOf } from '../../../institution/enrolment/claim.ts'
import { resolvePatient } from '../../../institution/identity/resolve.ts'
import { IMPORTER } from '../../../institution/charts/record-lookup.ts'
import { waitingCustodian } from '../../../institution/core/retry.ts'
import { withCustodian } from '../../../institution/core/with-custodian.ts'
import { ERASED_PERSON } from '../../../institution/tombstones/consult.ts'
import type { ImportProgress } from '../../../institution/writes/import-run.ts'
import type { ImportPlan } from '../../../interop/fhir/import/plan.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { SteleError } from '../../../primitives/error.ts'
import type { GatewayContext } from '../../core/context.ts'
import { Refusal } from '../../core/refusal.ts'
import { enrolmentLocks, withLocks } from '../../core/locks.ts'
import { asRefusal, matchPatients, withUploadPlan } from './import-plan.ts'

/** The errors that the file or the chosen account causes. */
const INPUT_ERRORS = /^(?:FHIR|PATIENT|IMPORT|USAGE)_/

/** The options of an import. `writer` is a name, or the account of the person who uploaded it. */
type ImportOptions = ImportChoices & {
  readonly writer: string | Uint8Array
  readonly receivedMs?: number | undefined
}

interface ImportControl {
  readonly report: (progress: Partial<ImportStatus>) => void
  /** Stops the import before its next patient. */
  readonly signal: AbortSignal
}

export function importFile(
  context: GatewayContext,
  file: Upload,
  choices: ImportOptions,
  control: ImportControl,
): Promise<ImportResult> {
  return withUploadPlan(context, file, (plan) =>
    storePlan(context, plan, choices, control).catch((error: unknown) => {
      const isOfInput = error instanceof SteleError && INPUT_ERRORS.test(error.code)
      throw isOfInput && !error.retryable ? asRefusal(error) : error
    }),
  )
}

async function findAuthorship(
  { client, member }: Institution,
  account: string,
): Promise<Authorship> {
  const [directory] = await getDirectories(client, {
    members: [member],
    accounts: [fromHex(account)],
  })
  return { writer: directory?.staff[0]?.name ?? 'Records office', writerAccount: account }
}

/**
 * Stores the planned records, in `account` if one was chosen and otherwise in each patient's own.
 * Throws if a patient differs from her account, or if no patient has one.
 */
async function storePlan(
  { institution: ownInstitution, locks }: GatewayContext,
  plan: ImportPlan,
  { enrol = false, account, writer, receivedMs }: ImportOptions,
  { report, signal }: ImportControl,
): Promise<ImportResult> {
  const institution = withCustodian(ownInstitution, waitingCustodian(ownInstitution.custodian))
  report({ records: plan.count })
  const matched = account === undefined ? await matchPatients(institution, plan) : []
  // This check comes first, so that no account is made for a file that is then refused.
  if (matched.some(({ match }) => match === 'mismatch'))
    throw new Refusal(422, 'PATIENT_MISMATCH', 'a patient differs from the owner of the account')
  const names = new Map<string, string | undefined>()
  for (const { identity, account: found } of matched)
    if (found !== undefined) names.set(toHex(found), identity.names[0])

  const reportProgress = ({ sent, stored }: ImportProgress): void =>
    report({ stored: Math.max(sent, stored) })
  const enrolment: Pick<Parameters<typeof importFhir>[2], 'enrolUnder' | 'enrol'> = {
    enrolUnder(identity, task) {
      signal.throwIfAborted()
      return withLocks(locks, enrolmentLocks(identity), task)
    },
    // The patient index enrols the patients of messages, one message at a time.
    enrol(conversion) {
      const keys = enrolmentLocks(recordNumbersOf(conversion))
      return withLocks(locks, keys, () => resolvePatient(institution, conversion))
    },
  }
  const result = await importFhir(institution, plan, {
    source: IMPORTER,
    receivedMs,
    by: typeof writer === 'string' ? { writer } : await findAuthorship(institution, toHex(writer)),
    subject: account === undefined ? undefined : fromHex(account),
    ...(enrol && enrolment),
    onAccount: () => signal.throwIfAborted(),
    onProgress: (_subject, _sent, _total, all) => reportProgress(all),
    onStored: (_subject, _resource, _stored, all) => reportProgress(all),
  })
  const { counts, unrouted, warnings } = result
  report({ stored: counts.stored })
  const hasSkippedAll = unrouted.length > 0 && unrouted.length === plan.patients.length
  if (hasSkippedAll) {
    // If a patient was skipped because she was erased, that is the more useful message.
    const erasureWarning = warnings.find((each) => each.endsWith(ERASED_PERSON))
    const message = erasureWarning ?? 'no patient of the file has exactly one account'
    throw new Refusal(422, 'PATIENT_NO_ACCOUNT', message)
  }
  return summarize(result, names)
}

/** Builds the result for the portal. Its warnings name patients instead of their accounts. */
function summarize(
  result: Awaited<ReturnType<typeof importFhir>>,
  names: ReadonlyMap<string, string | undefined>,
): ImportResult {
  const { counts, unrouted, skipped, refused, stillOpen, warnings } = result
  const withNames = (warning: string): string =>
    warning.replaceAll(/account ([0-9a-f]{64})/g, (_all, id: string) => {
      return `account of ${names.get(id) ?? 'a patient'}`
    })
  const namedWarnings = warnings.map(withNames)
  if (stillOpen.length > 0)
    namedWarnings.push(
      `${stillOpen.length} earlier records belong with sensitive data, but are not closed; run \`stele record repack\``,
    )
  return {
    enrolled: counts.enrolled,
    alreadyStored: counts.alreadyStored,
    leftOut: skipped.withdrawn + skipped.erased + skipped.directory + refused,
    skippedPatients: unrouted.length,
    warnings: namedWarnings,
  }
}
