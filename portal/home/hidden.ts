/** Finds the records that Home must not spell out, because a bystander may see the screen. */
import { useMemo } from 'preact/hooks'
import { toHex, type ChartResource } from 'stele'
import { ordinaryAmong } from 'stele/portal'
import type { Session } from '../app/session.ts'
import { readingAs } from '../records/own-chart.ts'
import { useLoad } from '../ui/load.tsx'

export interface Hiding {
  /** True unless the record is known to be ordinary. */
  isHidden(resource: ChartResource): boolean
  /** The level of some records could not be read, so they are hidden too. */
  readonly hasFailed: boolean
}

/** Whether each record is ordinary, by `keyOf`. */
type Levels = Map<string, boolean>

const keyOf = ({ record, version, section }: ChartResource): string =>
  `${toHex(record)} ${version} ${section}`

/** Asks about records of one account. A merged account is read by her own at the same hospital. */
async function askAbout(
  session: Session,
  resources: readonly ChartResource[],
  levels: Levels,
): Promise<void> {
  const { subject, source } = resources[0]!
  const accounts = session.patientAccounts
  const own =
    accounts.find((each) => toHex(each.subject) === toHex(subject)) ??
    accounts.find(({ member }) => member === source.member)
  if (own === undefined) return
  const { purpose } = readingAs(session)
  const ordinary = new Set(await ordinaryAmong(own.client, { subject, purpose, resources }))
  for (const each of resources) levels.set(keyOf(each), ordinary.has(each))
}

/** Adds the records that `levels` lacks. Those of an account that fails stay unknown. */
async function readHiding(
  session: Session,
  resources: readonly ChartResource[],
  levels: Levels,
): Promise<Hiding> {
  const isUnknown = (resource: ChartResource): boolean => !levels.has(keyOf(resource))
  const byAccount = Map.groupBy(resources.filter(isUnknown), ({ subject }) => toHex(subject))
  await Promise.allSettled([...byAccount.values()].map((own) => askAbout(session, own, levels)))
  return {
    isHidden: (resource) => levels.get(keyOf(resource)) !== true,
    hasFailed: resources.some(isUnknown),
  }
}

/**
 * Asks the ledger for the present level of these records, which opens none of them. Each is asked
 * about once while Home is shown. Undefined until the answer has come.
 */
export function useHiding(
  session: Session,
  resources: readonly ChartResource[] | undefined,
): Hiding | undefined {
  const levels = useMemo((): Levels => new Map(), [session])
  return useLoad(
    async () => resources && readHiding(session, resources, levels),
    [resources, levels],
  ).value
}
