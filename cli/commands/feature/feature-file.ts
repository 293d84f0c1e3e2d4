/** Reads the file on which members vote to switch a feature on or off. */
import { readInput } from '../../../host/input-file.ts'
import { yamlValue } from '../../../host/yaml-writer.ts'
import { VOTED_SETTINGS } from '../../../primitives/calls/feature-settings.ts'
import { SWITCHES } from '../../../primitives/calls/features.ts'
import type { FeatureRow, Switch } from '../../../primitives/calls/features.ts'
import { fromJson } from '../../../primitives/codec.ts'
import type { Schema } from '../../../primitives/codec.ts'
import { SteleError } from '../../../primitives/error.ts'

const BYTES_MAX = 1 << 16
const TRAIL_YEARS = 6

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
  if (!SWITCHES.includes(feature as Switch))
    throw invalid(`"feature" must be one of ${SWITCHES.join(', ')}`)
  if (typeof on !== 'boolean') throw invalid('"on" must be true or false')
  const schema = VOTED_SETTINGS[feature as Switch] as Schema<unknown>
  try {
    const value = fromJson(schema, {
      ...(feature === 'trailDeletion' && { years: TRAIL_YEARS }),
      ...settings,
    })
    return { on, settings: { kind: feature, value } as FeatureRow['settings'] }
  } catch (error) {
    if (!(error instanceof SteleError)) throw error
    throw invalid(`${error.details['path'] || 'the file'} ${error.details['rule']}`)
  }
}
