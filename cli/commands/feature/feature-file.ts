/** Reads the file on which members vote to switch a feature on or off. */
import { readInput } from '../../../host/input-file.ts'
import { yamlValue } from '../../../host/yaml-writer.ts'
import { FEATURE_SETTINGS } from '../../../primitives/calls/feature-settings.ts'
import { FEATURES } from '../../../primitives/calls/features.ts'
import type { Feature, FeatureRow } from '../../../primitives/calls/features.ts'
import { fromJson } from '../../../primitives/codec.ts'
import type { Schema } from '../../../primitives/codec.ts'
import { SteleError } from '../../../primitives/error.ts'

const BYTES_MAX = 1 << 16

export async function readFeatureFile(path: string): Promise<Omit<FeatureRow, 'revision'>> {
  const invalid = (reason: string): SteleError =>
    new SteleError({ code: 'FEATURE_FILE_INVALID', message: reason, details: { path } })
  const input = await readInput(path, BYTES_MAX)
  if ('rule' in input) throw invalid(`the file ${input.rule}`)
  let file: unknown
  try {
    file = yamlValue(new TextDecoder().decode(input.bytes))
  } catch (error) {
    throw invalid(`the file is not YAML: ${(error as Error).message.split('\n')[0]}`)
  }
  const { feature, on = true, ...settings } = { ...(file as Record<string, unknown>) }
  if (!FEATURES.includes(feature as Feature))
    throw invalid(`"feature" must be one of ${FEATURES.join(', ')}`)
  if (typeof on !== 'boolean') throw invalid('"on" must be true or false')
  const schema = FEATURE_SETTINGS[feature as Feature] as Schema<unknown>
  try {
    const value = fromJson(schema, settings)
    return { on, settings: { kind: feature, value } as FeatureRow['settings'] }
  } catch (error) {
    if (!(error instanceof SteleError)) throw error
    throw invalid(`${error.details['path'] || 'the file'} ${error.details['rule']}`)
  }
}
