// Recognises published columns that look like direct identifiers, by name or by content.
import type { ReleasedPayload } from '../../contracts/anonymization/kernel/index.ts'
import { typeOfValues } from './columns.ts'
import { meansUnknown } from './spellings.ts'

const PERSON = [
  'patient|pat|pt|person|subject|participant|member|client|insured|beneficiary|mother|father',
  'guardian|doctor|physician|provider|user|contact|kin',
].join('|')
const NUMBERED = [
  `${PERSON}|record|chart|case|account|insurance|policy|hospital|nhs|medicare|medicaid|national`,
  'encounter|visit|admission|accession|licen[cs]e|serial|card|tax|mobile',
].join('|')

/** Matched against whole words of a column's name. `drug_name` and `test_id` do not match. */
const NAMES = new RegExp(
  `(?:^| )(?:${[
    `(?:${PERSON}|first|last|given|family|middle|maiden|full|sur|fore|f|l) ?names?`,
    `(?:${NUMBERED}) ?(?:id|identifier|number|num|no|nr)`,
    'mrn|ssn|uuid|guid|iban|passport|social security|e ?mail|(?:tele)?phone|tel|fax',
    'address|street|dob|birth ?(?:date|day)|date of birth',
    'vorname|nachname|geburtsdatum|adresse|telefon|prenom|apellidos?',
  ].join('|')})(?: |$)|^(?:names?|id|identifier|pid|nhs|account|patient|person|initials|nom)$`,
)

const CONTENTS: readonly (readonly [what: string, pattern: RegExp])[] = [
  ['email addresses', /[\w.+-]@[\w-]{1,63}\.[a-z]{2}/i],
  ['social security numbers', /(?<![\d-])\d{3}-\d{2}-\d{4}(?![\d-])/],
  [
    'telephone or health service numbers',
    /(?<![\w.+-])(?:\+\d(?:[ ()-]{0,2}\d){8,14}|\(?\d{3}\)?[ .-]\d{3}[ .-]\d{4}|0\d{2,4}[ /]\d{3,4} ?\d{3,4})(?![\w-])/,
  ],
  ['UUIDs', /\b[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}\b/i],
  ['IP addresses', /^\d{2,3}(?:\.\d{1,3}){3}$/],
]

/** Fewer rows than this often differ by chance. Sensitive columns, such as diagnoses, vary more. */
const ROWS_MIN = { insensitive: 5, sensitive: 20 } as const
const DISTINCT_SHARE_MIN = 0.9

export function isNamedLikeIdentifier(name: string): boolean {
  const words = name
    .normalize('NFKD')
    .replaceAll(/\p{M}/gu, '')
    .replaceAll(/([a-z])([A-Z])/g, '$1 $2')
    .toLowerCase()
    .replaceAll('#', ' no')
    .replaceAll(/[^a-z]+/g, ' ')
  return NAMES.test(words.trim())
}

/** Why a published column looks like an identifier; empty if it does not. No reason quotes a cell. */
export function identifierSigns(column: ReleasedPayload): string[] {
  const { name, values } = column
  return [
    ...(isNamedLikeIdentifier(name) ? ['it is named like one'] : []),
    ...CONTENTS.filter(([, pattern]) => values.some((value) => pattern.test(value))).map(
      ([what]) => `it contains ${what}`,
    ),
    ...(differsByRow(column) ? ['it is different in every row, or nearly'] : []),
  ]
}

function differsByRow({ name, role, type: declared, values, codes }: ReleasedPayload): boolean {
  const isKnown = values.map((value) => !meansUnknown(value))
  const known = values.filter((_, code) => isKnown[code])
  const type =
    declared === 'categorical' && known.length < values.length
      ? typeOfValues(name, known)
      : declared
  // Measurements and dates differ from row to row too.
  if (type === 'decimal' || type === 'date') return false
  const rows = codes.reduce((sum, code) => sum + Number(isKnown[code]), 0)
  if (rows < ROWS_MIN[role] || known.length < rows * DISTINCT_SHARE_MIN) return false
  if (type === 'categorical') return true
  // Whole numbers are identifiers if they are long and of one length, or count the rows.
  const sorted = known.toSorted((a, b) => Number(a) - Number(b))
  const first = sorted[0]!
  const last = sorted.at(-1)!
  const isCounter = known.length >= 20 && Number(last) - Number(first) < known.length * 1.1
  return isCounter || (first.length >= 6 && first.length === last.length)
}
