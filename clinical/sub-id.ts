/** The sub-id (OBX-4) by which a sender groups the lines of one report, such as those of a specimen. */
import { textAt, valuesAt, type Json } from './json.ts'

export const SUB_ID_URI = 'http://hl7.org/fhir/StructureDefinition/observation-v2-subid'

export const subIdExtension = (subId: string): Json => ({
  url: SUB_ID_URI,
  extension: [{ url: 'original-sub-identifier', valueString: subId }],
})

export const isSubIdExtension = (extension: unknown): boolean =>
  textAt(extension, 'url') === SUB_ID_URI

/** Reads an Observation's sub-id, or gives ''. */
export const subIdOf = (observation: unknown): string =>
  textAt(valuesAt(observation, 'extension').find(isSubIdExtension), 'extension.valueString')

/** Gives the outermost group of a sub-id, such as `2` for `2.1`. */
export const outerGroupOf = (subId: string): string => subId.split('.', 1)[0]!
