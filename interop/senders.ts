/** The settings of each system that sends messages or documents, and which of them apply. */
import type { BoilerplateLevel } from './labels/document-marking.ts'

/** One of a sender's own codes, and the standard code that it means. */
export interface LocalCode {
  readonly code: string
  /** The code's system as the sender names it. If absent, any system that is not a standard one. */
  readonly system?: string
  readonly to: { readonly system: string; readonly code: string; readonly display?: string }
}

/** An entry of `senders` in custodian.yaml. `sendersSchema` describes each setting. */
export interface SenderSettings {
  readonly name?: string
  readonly application?: string
  readonly facility?: string
  readonly client?: string
  readonly timeZone?: string
  readonly processingIds?: readonly string[]
  readonly recordNumbers?: readonly string[]
  readonly registration?: boolean
  readonly snapshots?: boolean
  readonly boilerplateMarking?: BoilerplateLevel
  readonly acknowledge?: 'charted' | 'queued'
  readonly silentAfterMinutes?: number
  readonly codes?: readonly LocalCode[]
  readonly units?: Readonly<Record<string, string>>
}

export type Senders = readonly SenderSettings[]

type Defaulted = 'name' | 'processingIds' | 'recordNumbers' | 'snapshots'
export type Sender = SenderSettings & Required<Pick<SenderSettings, Defaulted>>

/** Where input comes from. A list holds several names of one thing, as MSH-3 and MSH-4 do. */
export interface Origin {
  readonly application?: string | readonly string[] | undefined
  readonly facility?: string | readonly string[] | undefined
  /** The id of the gateway's client that delivered it. */
  readonly client?: string | undefined
}

/** The settings of the first entry that matches, with defaults for the rest. */
export function senderOf(senders: Senders = [], origin: Origin = {}): Sender {
  const entry = senders.find((each) => matches(each, origin))
  return {
    name: nameOf(entry ?? {}) || nameOf(origin) || 'unknown',
    processingIds: ['P'],
    recordNumbers: [],
    snapshots: false,
    ...entry,
  }
}

/**
 * The level that the hospital has declared boilerplate in a sender's documents. A document can claim
 * any application or facility, so only an entry that names an authenticated client counts.
 */
export const boilerplateOf = ({
  client,
  boilerplateMarking,
}: Sender): BoilerplateLevel | undefined => (client === undefined ? undefined : boilerplateMarking)

/** Whether input from this origin fits an entry. What the entry leaves out matches anything. */
export function matches(entry: SenderSettings, origin: Origin): boolean {
  const fits = (key: 'application' | 'facility'): boolean => {
    const wanted = entry[key]
    if (wanted === undefined) return true
    return [origin[key]].flat().some((name) => name?.toUpperCase() === wanted.toUpperCase())
  }
  const isClient = entry.client === undefined || entry.client === origin.client
  return isClient && fits('application') && fits('facility')
}

/** An index of each sender's table. Tables have thousands of rows, and every coded value is looked up. */
const codeIndexes = new WeakMap<readonly LocalCode[], ReadonlyMap<string, LocalCode[]>>()

/** What the sender's table makes of a code. `system` is as the sender wrote it. */
export function mappedCode(
  { codes }: Sender,
  code: string,
  system: string,
  isStandard: boolean,
): LocalCode['to'] | undefined {
  if (codes === undefined) return undefined
  if (!codeIndexes.has(codes))
    codeIndexes.set(
      codes,
      Map.groupBy(codes, (row) => row.code),
    )
  const rows = codeIndexes.get(codes)!.get(code) ?? []
  // A row for this system comes first. A row without a system applies only to non-standard ones.
  const exact = rows.find((row) => row.system?.toUpperCase() === system.toUpperCase())
  return (exact ?? rows.find((row) => row.system === undefined && !isStandard))?.to
}

/** Looks a unit up in the sender's table. Letter case matters, as in mU and MU. */
export function mappedUnit({ units = {} }: Sender, unit = ''): string | undefined {
  return Object.hasOwn(units, unit) ? units[unit] : undefined
}

function nameOf({ application, facility, client = '' }: Origin): string {
  const names = [application, facility].flatMap((parts) => [parts].flat().find(Boolean) ?? [])
  return (names.join(' at ') || client).slice(0, 100)
}
