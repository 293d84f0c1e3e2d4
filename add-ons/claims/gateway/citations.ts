/** Gives each line of a claim a record of its service: the cited one, or else the day's visit. */
import { SERVICE_TYPES } from '../client/types.ts'
import type { Claim, ClaimLine } from '../interop/model.ts'
import { unique } from '../interop/values.ts'

/** One patient's chart, as a claim needs it. Record ids are in hex. */
export interface Services {
  /** The cited services that the chart has, by reference. */
  readonly cited: ReadonlyMap<string, string>
  /** For each line, the visit on its first day. */
  visitsOn(lines: readonly ClaimLine[]): Promise<(string | undefined)[]>
}

/** The id in `Type/ID`, a full URL, `urn:uuid:ID` or a bare id, and the types that it may have. */
export function citationOf(reference: string): { id: string; types: string[] } {
  const parts = reference.replace(/^urn:uuid:|\/_history\/.*/g, '').split('/')
  const types = SERVICE_TYPES.filter((type) => (parts.at(-2) ?? type) === type)
  return { id: parts.at(-1)!, types }
}

/** A reference without a type may name anything, such as a vaccination or an attachment. */
export const namesService = (reference: string): boolean => citationOf(reference).types.length === 1

/** The claim with the added citations, or why a line has no record. */
export async function withServices(
  claim: Claim,
  services: Services,
): Promise<{ claim: Claim } | { fault: string }> {
  const { cited } = services
  const bare = claim.lines.filter(({ records }) => !records.some((each) => cited.has(each)))
  if (bare.length === 0) return { claim }
  // A wrong citation may be of another patient's visit, so no other visit takes its place.
  const wrong = bare.find(({ records }) => records.some(namesService))
  if (wrong !== undefined)
    return { fault: `line ${wrong.number} cites no Encounter or Procedure in the patient's chart` }

  const visits = await services.visitsOn(bare)
  const references = new Map([...cited].map(([reference, record]) => [record, reference]))
  const added = new Map<ClaimLine, string[]>()
  for (const [at, line] of bare.entries()) {
    const visit = visits[at]
    // Without a visit on the day, the payer judges the line by the claim's other services.
    const records = visit ? [references.get(visit) ?? `Encounter/${visit}`] : [...cited.keys()]
    if (records.length === 0) {
      const fault = `line ${line.number} cites no service, and no visit was found on its date; a restricted visit must be cited`
      return { fault }
    }
    added.set(line, records)
  }
  const lines = claim.lines.map((line) => ({
    ...line,
    records: [...line.records, ...(added.get(line) ?? [])],
  }))
  const records = unique([...claim.records, ...[...added.values()].flat()])
  return { claim: { ...claim, lines, records } }
}
