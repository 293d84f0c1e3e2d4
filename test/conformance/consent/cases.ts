// Reads one case: a Consent, a request and a description of the resource that it asks for.
import { CONFIDENTIALITIES } from '../../../primitives/calls/labels.ts'

export class CaseError extends Error {}

const isText = (value) => typeof value === 'string' && value.trim() !== ''
const isList = (value) => Array.isArray(value) && value.every(isText)
const isReference = (value) => isText(value) && /^[A-Z][A-Za-z]+\/[^/]+$/.test(value)
const isInstant = (value) =>
  isText(value) && /^\d{4}-\d\d-\d\d(T.+(Z|[+-]\d\d:\d\d))?$/.test(value) && Date.parse(value) > 1e8
const optional = (fits) => (value) => value === undefined || fits(value)

const FIELDS = [
  ['id', isText, 'text'],
  ['now', isInstant, 'a time after 1970 with its offset, such as 2022-07-01T12:00:00Z'],
  ['implicitPolicy', optional(isText), 'a URI'],
  ['purpose', isText, 'a code'],
  ['purposeSystem', optional(isText), 'a URI'],
  ['action', isText, 'text'],
  [
    'expected',
    optional((value) => ['permit', 'deny', 'unsupported'].includes(value)),
    'permit, deny or unsupported',
  ],
  ['requester.reference', isText, 'a reference'],
  ['requester.organization', optional(isText), 'a reference'],
  ['requester.functionalRole', optional(isText), 'text'],
  ['requester.groups', optional(isList), 'a list of references'],
  [
    'requester.breakGlassAuthorized',
    optional((value) => typeof value === 'boolean'),
    'true or false',
  ],
  ['resource.reference', isReference, 'of the form Type/id'],
  ['resource.patient', isText, 'a reference'],
  ['resource.author', optional(isText), 'a reference'],
  ['resource.encounter', optional(isText), 'a reference'],
  ['resource.date', optional(isText), 'a FHIR date'],
  [
    'resource.confidentiality',
    optional((value) => CONFIDENTIALITIES.includes(value)),
    `one of ${CONFIDENTIALITIES.join(', ')}`,
  ],
  ['resource.sensitivity', optional(isList), 'a list of codes'],
]

/** A field that is null counts as absent. The Consent stays as it is written. */
export function parseCase(line) {
  let json
  try {
    json = JSON.parse(line)
  } catch (error) {
    throw new CaseError(`not JSON; each line must hold one whole case (${error.message})`)
  }
  const present = (object) =>
    Object.fromEntries(Object.entries(object ?? {}).filter(([, value]) => value !== null))
  const found = {
    ...present(json),
    requester: present(json?.requester),
    resource: present(json?.resource),
  }
  for (const [path, fits, form] of FIELDS) {
    const value = path.split('.').reduce((object, name) => object[name], found)
    if (!fits(value)) throw new CaseError(`${path} must be ${form}`)
  }
  return found
}
