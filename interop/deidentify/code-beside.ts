/** Finds the code that a text is the label of, in a FHIR resource or in a row of a flat table. */
import { asObject, asText, type JsonObject } from '../fhir/json.ts'
import type { ColumnMapping } from './mapping.ts'
import { isCodeMember } from './member-names.ts'
import { valuesAlong } from './path.ts'

const LABEL_ENDING = /(?:long|short)?(?:description|desc|display|title|label|name|term|text)$/
/** The partners of a column that is called only `description` or the like. */
const BARE_CODE = /^(?:code|(?:icd\d*|loinc)(?:code)?|itemid)$/
/** People have codes too, and such a code makes no label of a name. */
const PERSON = /^name$|patient|person|member|doctor|physician|provider|nurse|staff|contact/
const plain = (name: string): string => name.toLowerCase().replaceAll(/[^a-z\d]/g, '')

/** The names must pair, as `dx_code` and `dx_name` do. A diagnosis code vouches for no complaint. */
function codeInRow(row: JsonObject, name: string): string | undefined {
  if (PERSON.test(plain(name))) return undefined
  const stem = plain(name).replace(LABEL_ENDING, '')
  const isPartner = (other: string): boolean =>
    other !== name &&
    (stem === '' ? BARE_CODE.test(plain(other)) : plain(other).startsWith(stem)) &&
    (isCodeMember(other) || /icd\d*$|loinc$|itemid$/.test(plain(other))) &&
    !/zip|post|barcode/.test(plain(other))
  const partner = Object.keys(row).find(isPartner)
  return partner && asText(row[partner])
}

/** In a column of codes, a value without blanks is its own code. */
export function codeBeside(
  root: JsonObject,
  { from, path, take }: ColumnMapping,
  value: unknown,
): string | undefined {
  if (take !== 'text' || typeof value !== 'string') return undefined
  const name = path.at(-1)?.name ?? ''
  if (isCodeMember(name)) return /\s/.test(value) ? undefined : value
  if (from === 'Row') return codeInRow(root, name)
  const coding = valuesAlong(root, path.slice(0, -1))
    .map(asObject)
    .find((each) => each?.['display'] === value || each?.['unit'] === value)
  return asText(coding?.['code'])
}
