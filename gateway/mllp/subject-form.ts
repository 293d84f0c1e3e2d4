/** Recognizes a configured certificate subject that can never match, because OpenSSL prints it otherwise. */

/** OpenSSL's names of the usual attributes, with those that Java or Windows print instead. */
const OTHER_NAMES: Readonly<Record<string, readonly string[]>> = {
  C: [],
  CN: [],
  DC: [],
  L: [],
  O: [],
  OU: [],
  GN: ['G', 'GIVENNAME'],
  SN: ['SURNAME'],
  ST: ['S'],
  description: [],
  dnQualifier: ['DNQ'],
  emailAddress: ['E', 'EMAIL'],
  generationQualifier: ['GENERATION'],
  initials: ['I'],
  postalCode: [],
  serialNumber: [],
  street: [],
  title: ['T'],
}

/** Returns what to correct, or undefined. It quotes no value, since one may be a person's name. */
export function findSubjectFault(subject: string): string | undefined {
  // An escaped character has no special meaning, so a placeholder takes its place.
  const plain = subject.replaceAll(/\\(?:[ "#+,;<>\\]|[01][0-9A-F]|7F)/g, '_')
  if (plain.includes('\\')) return 'write letters as they are, without a backslash'
  if (plain.includes('"')) return 'put no quotes around a value'
  for (const part of plain.split(/, *|\+/)) {
    const fault = findAttributeFault(part)
    if (fault !== undefined) return fault
  }
  return undefined
}

function findAttributeFault(part: string): string | undefined {
  if (!part.includes('=') || /[;<>]/.test(part))
    return 'put a backslash before each of , + ; < > within a value'
  const name = part.slice(0, part.indexOf('='))
  const value = part.slice(name.length + 1)
  if (name !== name.trim() || /^ | $/.test(value)) return 'put no blanks around a name or a value'
  if (name === 'subject') return 'leave out `subject=`'
  if (name.startsWith('OID.')) return 'name each attribute without `OID.`'
  for (const [right, others] of Object.entries(OTHER_NAMES)) {
    const isSameAttribute = [right.toUpperCase(), ...others].includes(name.toUpperCase())
    if (isSameAttribute && name !== right) return `write \`${right}=\` for \`${name}=\``
  }
  return undefined
}
