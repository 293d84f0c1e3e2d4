/** Parses the JSON of a write. */
import { parseFhirJson, type FhirJson } from '../json.ts'

/** `json` keeps the text of decimals, and is stored. `plain` has numbers, for the validator. */
export function parseBody(bytes: Uint8Array | undefined): {
  readonly json: FhirJson
  readonly plain: FhirJson
} {
  const json = parseFhirJson(bytes)
  return { json, plain: JSON.parse(new TextDecoder().decode(bytes)) as FhirJson }
}
