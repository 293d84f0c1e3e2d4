/** The descriptor of a record: the JSON that the verb `query` opens. */
import { utf8Bytes } from '../../primitives/bytes.ts'
import { CONFIDENTIALITIES, type Confidentiality } from '../../primitives/calls/labels.ts'

export interface DescriptorCode {
  readonly system: string
  readonly code: string
  readonly display?: string
}

/** A format 1 descriptor has only `resourceType`, `codes` and `date`. */
export interface Descriptor {
  /** Absent only if the descriptor is not in this form. */
  readonly resourceType?: string
  readonly codes: readonly DescriptorCode[]
  /** The clinically relevant date, in its original text and precision. */
  readonly date?: string
  /**
   * The resource's elements that the descriptor states in full: `code` if its codings are `codes`,
   * and those whose value is `date`. A search on them need not open the body.
   */
  readonly elements?: readonly string[]
  /** The resource's own id. */
  readonly id?: string
  /** One line for people, such as "Body height". */
  readonly title?: string
  /** The level at which this version was stored. A later relabelling shows on the ledger only. */
  readonly confidentiality?: Confidentiality
  /** The `fullUrl` of its bundle entry, by which other resources may refer to it. */
  readonly fullUrl?: string
  /** The system or person that wrote this version, as the institution named it then. */
  readonly writer?: string
  /** That writer's account in hex, if it wrote through the gateway. */
  readonly writerAccount?: string
  /** The id that the writer chose, sealed by its gateway. `parseDescriptor` leaves it out. */
  readonly aliasMemo?: string
}

export type Authorship = Pick<Descriptor, 'writer' | 'writerAccount'>

export const encodeDescriptor = (descriptor: Descriptor): Uint8Array =>
  utf8Bytes(JSON.stringify(descriptor))

/**
 * Parses a descriptor and leaves out malformed fields. It never throws, since a program may store
 * any bytes as a descriptor.
 */
export function parseDescriptor(bytes: Uint8Array): Descriptor {
  const json = fieldsOf(parseJson(bytes))
  const confidentiality = CONFIDENTIALITIES.find((level) => level === json['confidentiality'])
  const { elements } = json
  const isList = Array.isArray(elements) && elements.every((each) => typeof each === 'string')
  return {
    ...textFields(json, [
      'resourceType',
      'date',
      'id',
      'title',
      'fullUrl',
      'writer',
      'writerAccount',
    ]),
    codes: Array.isArray(json['codes']) ? json['codes'].flatMap(toCode) : [],
    ...(isList && { elements }),
    ...(confidentiality !== undefined && { confidentiality }),
  }
}

function toCode(value: unknown): DescriptorCode[] {
  const { system, code, ...rest } = textFields(fieldsOf(value), ['system', 'code', 'display'])
  return system === undefined || code === undefined ? [] : [{ system, code, ...rest }]
}

function parseJson(bytes: Uint8Array): unknown {
  try {
    return JSON.parse(new TextDecoder().decode(bytes))
  } catch (error) {
    if (error instanceof SyntaxError) return undefined
    throw error
  }
}

const fieldsOf = (value: unknown): Record<string, unknown> =>
  typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : {}

function textFields<Name extends string>(
  json: Record<string, unknown>,
  names: readonly Name[],
): Partial<Record<Name, string>> {
  const fields: Partial<Record<Name, string>> = {}
  for (const name of names) {
    const value = json[name]
    if (typeof value === 'string') fields[name] = value
  }
  return fields
}
