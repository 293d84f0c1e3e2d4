import { SteleError } from '../../primitives/error.ts'
import type { IdentifierKind } from './identifier-kinds.ts'
import { isDeclaredAge, OTHER_AGES_ADVICE } from './age-columns.ts'
import { endsInLabel, isAmbiguousHeading, onlyMentionsText } from './ambiguous-names.ts'
import type { ColumnMapping, DateMode } from './mapping.ts'
import { isAgeMember, isBirthMember, isPersonReference, isPostalMember, isWideMember, kindOfMember } from './member-names.ts'
import { isBesideCode, termOf, termsOf } from './path.ts'

/** Names of members that hold dates in FHIR R4, and of columns that do in flat tables. */
const DATE_MEMBER = /date|^(?:issued|recorded|created|start|end|authoredOn|whenHandedOver|whenPrepared|started|period)$|(?:DateTime|Instant|Period)$|^(?:dob|birthday)$/i

/**
 * Refuses a column that would let one of the eighteen identifiers through, judged by the names on its path and by what its conditions select; the
 * values are screened again when they are read. What only counts or says yes or no carries nothing out. Throws `DEIDENTIFY_UNSAFE` naming column, kind and rule.
 */
export function checkColumns(columns: readonly ColumnMapping[], dates: DateMode): void {
  const [first, ...others] = columns.flatMap((column) => findRefusal(column, dates) ?? [])
  if (first === undefined) return
  const alsoRefused = others.map(({ column, rule }) => [`column ${column}`, rule])
  const subject = others.length === 0 ? 'a column' : `${others.length + 1} columns`
  throw new SteleError({
    code: 'DEIDENTIFY_UNSAFE',
    message: `${subject} of the mapping would carry an identifier out`,
    details: { ...first, ...Object.fromEntries(alsoRefused) },
  })
}

interface Refusal {
  readonly column: string
  readonly kind: IdentifierKind
  readonly rule: string
}

function findRefusal(column: ColumnMapping, dates: DateMode): Refusal | undefined {
  const { name, from, path, where, take } = column
  const refuse = (kind: IdentifierKind, rule: string): Refusal => ({ column: name, kind, rule })
  if (take === 'date' && dates !== 'shift') return refuse('date', 'Safe Harbor lets only the year of a date out: take year or age, or set dates: shift with a project key')
  if (take === 'count' || take === 'present') return undefined
  const last = path.at(-1)?.name ?? ''
  const terms = [...termsOf(path), ...(where === undefined ? [] : [termOf(where.value)])]
  if (take === 'zip3') {
    if (!isPostalMember(last)) return refuse('geography', 'zip3 reads a postal code')
    return undefined
  }
  if (from === 'Row' && where === undefined && isAmbiguousHeading(last)) return undefined
  if (isPostalMember(last)) return refuse('geography', 'of a postal code only take: zip3 may leave')
  if (take !== 'age' && terms.some(isAgeMember) && !isDeclaredAge(column)) {
    const rule = 'an age needs take: age, which writes whole years, and 90+ for all over 89'
    return refuse('date', from === 'Row' ? `${rule}; ${OTHER_AGES_ADVICE}` : rule)
  }
  if (take !== 'age' && take !== 'year' && take !== 'date' && (DATE_MEMBER.test(last) || terms.some(isBirthMember))) return refuse('date', 'a date needs take: year, take: age if the birth date is known, or take: date with dates: shift')
  if (isPersonReference(last)) return refuse('other', 'the number of a person is removed in every mode')
  // Only an Encounter's class is a coding; that of a Coverage is a group, a plan or a card.
  if (last === 'value' && path.at(-2)?.name === 'class') return refuse('plan', 'the number of a group, a plan or a card is removed in every mode')
  // Of a date leaves what the rules let, whatever it is the date of: a note, or a change of name.
  const dated = (take === 'age' || take === 'year' || take === 'date') && (DATE_MEMBER.test(last) || isBirthMember(last) || isAgeMember(last))
  for (const term of terms) {
    const kind = dated || (/address$/i.test(term) && term !== last) ? undefined : kindOfMember(term)
    if (kind === 'text' && term === last && (endsInLabel(path) || (from === 'Row' && onlyMentionsText(last)))) continue
    if (kind !== undefined && !(isWideMember(last) && kind === 'geography')) return refuse(kind, 'this member is removed in every mode; name codes, numbers, dates or postal codes instead. A column that holds something else needs another name')
  }
  // A display belongs to a coding; beside a reference it is somebody's name.
  if (last === 'display' && !isBesideCode(path)) return refuse('name', 'a display may leave only beside a code')
  return undefined
}
