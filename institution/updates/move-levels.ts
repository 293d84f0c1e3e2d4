/**
 * Takes a visit's confidentiality level along in a move, even if the visit itself was erased or
 * never collected.
 *
 * The custodian remembers verdicts, each of which is a level under a name. A record that cites the
 * name inherits the level.
 */
import { verdictUnder } from '../../custodian-api/labels/items.ts'
import { hashName } from '../../custodian-api/labels/names.ts'
import { namesOf } from '../../interop/fhir/citations.ts'
import { retry } from '../core/retry.ts'
import { findErasedLevels } from '../tombstones/consult.ts'
import type { ImportRun } from '../writes/import-run.ts'
import { openChart } from './apply-updates.ts'

/** The names that cite a visit by this number. Any two numbers give them in the same order. */
function namesFor(identifier: unknown): string[] {
  const visit = { resourceType: 'Encounter', resource: { identifier: [identifier] } }
  // The first name is the empty reference. The next two come from the identifier.
  return namesOf({ ...visit, reference: '', key: '', id: undefined })
    .slice(1, 3)
    .flatMap((name) => [name, `labelled ${name}`])
}

/**
 * Copies the level that the custodian remembers for a visit to the new account. The next write to
 * `to` raises the records there that cite the visit.
 */
export async function moveVisitLevel(
  run: ImportRun,
  from: readonly Uint8Array[],
  to: Uint8Array,
  { visit, newNumber = visit }: { readonly visit: unknown; readonly newNumber: unknown },
): Promise<void> {
  const { client, custodian } = run.parts
  const names = namesFor(visit)
  const newNames = namesFor(newNumber)
  // A preview tells what a resource would inherit. So one probe for each name, which cites only
  // that name, reveals the name's level.
  const resources = names.map((name) => ({
    source: '',
    name,
    citedAs: [],
    cites: [name],
    storedAt: null,
    keys: [],
  }))
  for (const subject of from) {
    const { chart } = await openChart(run, subject)
    const erased = await findErasedLevels(chart.stored, chart.scope, () => names)
    const labels = { verdicts: [...erased].map((each) => verdictUnder(...each)), resources }
    const { inherited } = await retry(client, () =>
      custodian.addLabels({ subject, labels, isPreview: true }),
    )
    const verdicts = inherited.flatMap(({ resource: { name }, level }) => {
      const newName = newNames[names.indexOf(name)] ?? name
      return [name, newName].map((each) => verdictUnder(hashName(each), level))
    })
    const added = { subject: to, labels: { verdicts, resources: [] }, isPreview: false }
    if (verdicts.length > 0) await retry(client, () => custodian.addLabels(added))
  }
}
