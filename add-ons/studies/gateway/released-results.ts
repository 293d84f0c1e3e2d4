/** Reads the models and tables for which this site has given its patients' data. */
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { matchAccounts } from '../datasets/models/guard/released.ts'
import type {
  Released,
  ReleasedModel,
  ReleasedTable,
  ReleasedValues,
} from '../datasets/models/guard/released.ts'
import { modelValues, studyFiles, type ModelUse } from './stores.ts'

/** For every account of each present patient, merged ones too: the account that her row has now. */
export type PresentAccounts = ReadonlyMap<string, string>

/** A present patient appears under her present account, whichever of hers a result has used. */
export async function readReleased(
  context: GatewayContext,
  presentAccounts: PresentAccounts,
): Promise<Released> {
  const models: ReleasedModel[] = []
  for await (const [studyId, uses] of (await studyFiles(context, 'models')).entries())
    for (const use of uses) models.push(toReleasedModel(context, studyId, use, presentAccounts))
  const tables: ReleasedTable[] = []
  for await (const [release, places] of (await studyFiles(context, 'placed')).entries())
    tables.push(toReleasedTable(release, places, presentAccounts))
  return { models, tables }
}

function toReleasedModel(
  context: GatewayContext,
  studyId: string,
  { accounts, ...use }: ModelUse,
  presentAccounts: PresentAccounts,
): ReleasedModel {
  const matched = matchAccounts(accounts, presentAccounts)
  let reading: Promise<ReleasedValues | undefined> | undefined
  return {
    ...use,
    studyId,
    patients: new Set(matched.values()),
    readValues() {
      reading ??= readValues(context, use.request, matched)
      return reading
    },
  }
}

async function readValues(
  context: GatewayContext,
  request: string,
  matched: ReadonlyMap<string, string>,
): Promise<ReleasedValues | undefined> {
  const stored = await (await modelValues(context)).get(request)
  if (stored === undefined) return undefined
  const rows = new Map(
    Object.entries(stored.rows).map(([account, row]) => [matched.get(account)!, row]),
  )
  const { roles = [] } = stored
  if (stored.idle === undefined) return { rows, roles, atRisk: undefined }
  const atRisk = new Set(matched.values())
  for (const account of stored.idle) atRisk.delete(matched.get(account)!)
  return { rows, roles, atRisk }
}

function toReleasedTable(
  release: string,
  places: Readonly<Record<string, number>>,
  presentAccounts: PresentAccounts,
): ReleasedTable {
  // A patient whose row was suppressed has the class −1.
  const published = Object.keys(places).filter((account) => places[account]! >= 0)
  const matched = matchAccounts(published, presentAccounts)
  const byClass = Map.groupBy(published, (account) => places[account])
  const classes = [...byClass.values()].map(
    (accounts) => new Set(accounts.map((account) => matched.get(account)!)),
  )
  return { release, patients: new Set(matched.values()), classes }
}
