/**
 * Previews the import of an uploaded file, as `stele record check` does. It also shows which
 * patients have an account, and why records would be labelled sensitive.
 *
 * A record is closed if it is labelled sensitive. A cause is one reason for that, with the number
 * of records that share it.
 */
import type { ImportPreview, OwnPatient, Upload } from '../../../client/portal/imports.ts'
import { previewRefusals } from '../../../institution/ingest/fhir-import.ts'
import type { Institution } from '../../../institution/core/institution.ts'
import { IMPORTER } from '../../../institution/charts/record-lookup.ts'
import { isUnclaimed } from '../../../institution/enrolment/unclaimed.ts'
import type { ImportPlan, ResourceSummary } from '../../../interop/fhir/import/plan.ts'
import { ImportTally, isClosed, reasonText, UNJUDGED } from '../../../interop/fhir/import/tally.ts'
import type { GatewayContext } from '../../core/context.ts'
import { matchPatients, withUploadPlan, type Matched } from './import-plan.ts'
import { findOwnPatients } from '../../core/own-patients.ts'

const LISTED_MAX = 20
const CAUSES_MAX = 1_000
const QUOTE_LENGTH_MAX = 300
const MOST_URGENT_FIRST = ['mismatch', 'several', 'unidentified', 'none', 'found']

type Cause = ImportPreview['causes'][number]

export function previewFile(context: GatewayContext, file: Upload): Promise<ImportPreview> {
  const { institution } = context
  return withUploadPlan(context, file, async (plan) => {
    const matched = await matchPatients(institution, plan)
    const countOf = (match: Matched['match']): number =>
      matched.filter((each) => each.match === match).length
    const urgencyRank = ({ match }: Matched): number => MOST_URGENT_FIRST.indexOf(match)
    const listed = matched.toSorted((a, b) => urgencyRank(a) - urgencyRank(b)).slice(0, LISTED_MAX)
    const patients = listed.map(async ({ patient, identity, match, account }) => ({
      name: identity.names[0] ?? '',
      birthDate: identity.birthDates[0] ?? '',
      records: plan.countOf(patient),
      match: match === 'found' ? await readJoinedState(institution, account!) : match,
    }))
    const canBeImported = countOf('found') > 0 && countOf('mismatch') === 0
    return {
      patients: await Promise.all(patients),
      patientCount: matched.length,
      withoutAccount: countOf('none'),
      candidates: await suggestAccounts(institution, matched),
      refused: canBeImported
        ? (await previewRefusals(institution, plan, { source: IMPORTER })).refused
        : 0,
      ...summarizeRecords(plan),
    }
  })
}

const readJoinedState = async (
  { client }: Institution,
  account: Uint8Array,
): Promise<'joined' | 'unclaimed'> =>
  (await isUnclaimed(client, account)) ? 'unclaimed' : 'joined'

/**
 * Suggests accounts by name and birth date, if the file has one patient and she has no account. A
 * patient who was invited without an identifier would otherwise get a second one.
 */
async function suggestAccounts(
  institution: Institution,
  matched: readonly Matched[],
): Promise<OwnPatient[]> {
  if (matched.length !== 1) return []
  const { identity, account } = matched[0]!
  const [name] = identity.names
  if (name === undefined || account !== undefined) return []
  const namesakes = await findOwnPatients(institution, name)
  return namesakes.filter(({ birthDate }) => identity.birthDates.includes(birthDate))
}

/** Counts the records by type and level, and lists the commonest reasons why some are sensitive. */
function summarizeRecords(
  plan: ImportPlan,
): Pick<ImportPreview, 'records' | 'counts' | 'closed' | 'causes' | 'warnings'> {
  const tally = new ImportTally(plan)
  const causes = new Map<string, Cause>()
  const unjudged = new Map<string, number>()
  let closed = 0
  for (const resource of plan.summaries()) {
    tally.add(resource)
    for (const kind of new Set(resource.unjudged.map((each) => UNJUDGED[each.kind])))
      unjudged.set(kind, (unjudged.get(kind) ?? 0) + 1)
    if (!isClosed(resource)) continue
    closed++
    const cause = describeWhySensitive(resource)
    const key = JSON.stringify(cause)
    const count = (causes.get(key)?.count ?? 0) + 1
    if (causes.has(key) || causes.size < CAUSES_MAX) causes.set(key, { ...cause, count })
  }
  const counts = [...tally.counts].map(([type, levels]) => [type, Object.fromEntries(levels)])
  return {
    records: plan.count,
    counts: Object.fromEntries(counts),
    closed,
    causes: [...causes.values()].sort((a, b) => b.count - a.count).slice(0, LISTED_MAX),
    warnings: [
      ...tally.warnings({ isGrouped: true }),
      ...[...unjudged].map(([kind, count]) => `records with an ${kind}: ${count}`),
    ],
  }
}

/** Gives a record's first reason, and the type of the record from which it inherits its label. */
function describeWhySensitive({
  resourceType,
  topics,
  reasons,
  follows,
}: ResourceSummary): Omit<Cause, 'count'> {
  const [firstReason] = reasons
  return {
    type: resourceType,
    topics,
    reason: firstReason === undefined ? '' : reasonText(firstReason).slice(0, QUOTE_LENGTH_MAX),
    ...(firstReason && {
      finding: { source: firstReason.source, value: firstReason.value.slice(0, QUOTE_LENGTH_MAX) },
    }),
    ...(follows !== undefined && { follows: referencedType(follows) ?? resourceType }),
  }
}

/** The resource type with which a reference such as `Encounter/1` begins, if it has one. */
const referencedType = (reference: string): string | undefined =>
  /^[A-Z][A-Za-z]+/.exec(reference)?.[0]
