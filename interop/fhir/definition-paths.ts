/** Names the files of @medplum/definitions that Stele reads. The container image has no others. */
import { join } from 'node:path'
import { getDataDir } from '@medplum/definitions'

export const DEFINITION_FILES = [
  'profiles-resources.json',
  'profiles-types.json',
  'search-parameters.json',
  'search-parameters-uscore.json',
  'v3-codesystems.json',
  'valuesets.json',
] as const

export type DefinitionFile = (typeof DEFINITION_FILES)[number]

export const definitionPath = (file: DefinitionFile): string => join(getDataDir(), 'fhir/r4', file)
