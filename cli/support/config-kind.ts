/** Tells the configuration files of an institution apart. */
import { readText } from '../../host/yaml.ts'

export type ConfigKind = 'node' | 'custodian' | 'gateway'

/** Each kind of file has one required key that the others lack. */
export function configKind(path: string): ConfigKind {
  const text = readText(path)
  const has = (key: string): boolean => new RegExp(`(?:^|[{,]\\s*)"?${key}"?\\s*:`, 'm').test(text)
  return has('custodian') ? 'gateway' : has('operator') ? 'custodian' : 'node'
}
