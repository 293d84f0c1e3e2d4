/** The Cedar schema that policies are written against. */
import { LICENCES, ROLES, SPECIALTIES } from '../calls/attributes.ts'
import { ACTIONS, COARSE_CLASSES, CONFIDENTIALITIES } from '../calls/labels.ts'
import { ATTRIBUTE_NAME, ATTRIBUTE_VALUE, POLICY_LIMITS, SEARCH_FIELDS } from './policy.ts'
import type { DeclaredAttribute } from './policy.ts'
import { PURPOSES } from '../calls/purposes.ts'

/** The value of an attribute that is not certified. Attributes are never absent. */
export const NONE = 'none'

/** The entity type of an attribute's values: `role` has values of type `Role`. */
export function entityType(attribute: string): string {
  return attribute.charAt(0).toUpperCase() + attribute.slice(1)
}

/** Attribute → every value that it can have. */
export function vocabulary(declared: readonly DeclaredAttribute[]): Map<string, readonly string[]> {
  return new Map<string, readonly string[]>([
    ['role', [NONE, ...Object.keys(ROLES)]],
    ['specialty', [NONE, ...Object.keys(SPECIALTIES)]],
    ['licence', [NONE, ...Object.keys(LICENCES)]],
    ...declared.map(({ name, values }) => [name, [NONE, ...values]] as const),
    ['class', COARSE_CLASSES],
    ['level', CONFIDENTIALITIES],
    ['field', SEARCH_FIELDS],
    ['purpose', PURPOSES],
    ['action', [...ACTIONS, 'search']],
  ])
}

/** Names whose attribute or entity type would collide with the schema or with Cedar itself. */
const RESERVED = new Set([
  ...vocabulary([]).keys(),
  ...'institution organisation custodian emergency time requester data'.split(' '),
  ...'principal resource context permit forbid when unless'.split(' '),
  ...'true false if then else in is like has'.split(' '),
  ...'bool boolean long string set record entity extension'.split(' '),
])

/** Why an attribute cannot be declared after the `earlier` ones. Part of consensus. */
export function declarationFault(
  { name, values }: DeclaredAttribute,
  earlier: readonly DeclaredAttribute[],
): string | undefined {
  if (!ATTRIBUTE_NAME.test(name)) {
    return 'an attribute name has at most 24 letters and digits, and starts with a lower-case letter'
  }
  if (RESERVED.has(name)) return `the name ${name} is reserved`
  if (earlier.some((each) => each.name === name)) return `${name} is declared twice`
  if (earlier.length >= POLICY_LIMITS.attributes) {
    return `a policy declares at most ${POLICY_LIMITS.attributes} attributes`
  }
  if (values.length === 0 || values.length > POLICY_LIMITS.values) {
    return `${name} must have 1 to ${POLICY_LIMITS.values} values`
  }
  if (!values.every((value) => ATTRIBUTE_VALUE.test(value))) {
    return `values of ${name} are separated by commas, and have at most 24 lower-case letters, digits and hyphens`
  }
  if (values.includes(NONE)) return `the value ${NONE} is reserved for "not certified"`
  return new Set(values).size < values.length ? `${name} lists a value twice` : undefined
}

const quoted = (words: readonly string[]): string => words.map((word) => `"${word}"`).join(', ')

/** Breaks a list at its spaces into lines of at most 100 columns. */
const wrapped = (line: string, indent: string): string =>
  line.replaceAll(/(.{1,94})(?: |$)/g, `$1\n${indent}`).slice(0, -indent.length - 1)

/** The schema in Cedar's own syntax, with the declared attributes. */
export function schemaText(declared: readonly DeclaredAttribute[] = []): string {
  const enumerations = [...vocabulary(declared)]
    .filter(([name]) => name !== 'purpose' && name !== 'action')
    .map(([name, values]) => wrapped(`entity ${entityType(name)} enum [${quoted(values)}];`, '  '))
  const further = declared.map(({ name }) => `\n  ${name}: ${entityType(name)},`).join('')
  return `// The Cedar schema of Stele's consortium policy, as printed by \`stele policy schema\`.

${enumerations.join('\n')}

// HL7 PurposeOfUse. \`context.purpose in Purpose::"TREAT"\` also holds for narrower purposes.
// ${wrapped(PURPOSES.join(' '), '// ')}
entity Purpose in [Purpose];

// An attribute that is not certified has the value "none".
entity Requester {
  role: Role,
  specialty: Specialty,
  // A licence whose certification has expired is "lapsed".
  licence: Licence,
  // The number of the member that enrolled the requester and certifies these attributes.
  institution: Long,
  // The member that the requester is certified to work for, or else the institution.
  organisation: Long,${further}
};

entity Data {
  class: Class,
  level: Level,
  // The number of the member that keeps the data.
  custodian: Long,
};

// \`time\` is the block time, rounded down to the minute.
action ${ACTIONS.join(', ')} appliesTo {
  principal: Requester,
  resource: Data,
  context: { purpose: Purpose, emergency: Bool, time: datetime },
};

action search appliesTo {
  principal: Requester,
  resource: Data,
  context: { purpose: Purpose, emergency: Bool, time: datetime, field: Field },
};
`
}
