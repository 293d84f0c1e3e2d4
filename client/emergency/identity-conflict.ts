/** Notices when the accounts opened in one emergency seem to belong to different people. */
import { equalBytes } from '../../primitives/bytes.ts'
import { parseResource } from '../charts/bundle.ts'
import type { ChartResource } from '../charts/types.ts'

export interface IdentityConflict {
  /** Where the Patient resources of two accounts differ. */
  readonly fields: readonly ('name' | 'birthDate')[]
  readonly warning: string
}

interface Person {
  readonly subject: Uint8Array
  readonly names: readonly string[]
  readonly birthDate: string
}

/** The same text whatever the case, accents, punctuation and order of the words. */
function nameKey(name: unknown): string {
  const { given, family, text } = (name ?? {}) as Readonly<Record<string, unknown>>
  const joined = (parts: readonly unknown[]): string =>
    parts.filter((each) => typeof each === 'string').join(' ')
  const folded = (joined([given, family].flat()) || joined([text]))
    .normalize('NFKD')
    .toLowerCase()
    .replaceAll(/[\u0300-\u036f'’]/g, '')
  return (folded.match(/[\p{L}\p{M}\p{N}]+/gu) ?? []).sort().join(' ')
}

function personIn({ subject, mergedInto, bytes }: ChartResource): Person[] {
  const json = bytes && parseResource(bytes)?.json
  if (!json) return []
  const { name, birthDate } = json
  const names = [name].flat().map(nameKey).filter(Boolean)
  return [
    {
      subject: mergedInto ?? subject,
      names,
      birthDate: typeof birthDate === 'string' ? birthDate : '',
    },
  ]
}

/** One name in common is enough, and a year agrees with its days. A missing value agrees with all. */
const DIFFERS = {
  name: (a: Person, b: Person): boolean =>
    a.names.length > 0 && b.names.length > 0 && !a.names.some((name) => b.names.includes(name)),
  birthDate: (a: Person, b: Person): boolean =>
    !a.birthDate.startsWith(b.birthDate) && !b.birthDate.startsWith(a.birthDate),
}

/** Null if the opened Patient resources agree, which does not prove that they are of one person. */
export function identityConflictOf(resources: readonly ChartResource[]): IdentityConflict | null {
  const named = resources.filter(({ descriptor }) => descriptor.resourceType === 'Patient')
  // After a merge the survivor says who it is. The other may still have a trauma patient's alias.
  const people = named
    .filter(({ mergedInto: id }) => !id || !named.some(({ subject }) => equalBytes(subject, id)))
    .flatMap(personIn)
  const fields = (['name', 'birthDate'] as const).filter((field) =>
    people.some((a) =>
      people.some((b) => !equalBytes(a.subject, b.subject) && DIFFERS[field](a, b)),
    ),
  )
  if (fields.length === 0) return null
  const what = fields.map((field) => (field === 'name' ? 'name' : 'birth date')).join(' and ')
  const warning = `WARNING: THESE ACCOUNTS MAY BELONG TO DIFFERENT PEOPLE. They differ in ${what}. Check which account is your patient's before you use its records.`
  return { fields, warning }
}
