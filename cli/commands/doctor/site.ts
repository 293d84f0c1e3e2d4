/** Finds and loads the configuration files of one institution. */
import { existsSync, statSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { loadCustodianConfig, type CustodianConfig } from '../../../custodian-api/config/config.ts'
import { loadGatewayConfig, type GatewayConfig } from '../../../gateway/config/config.ts'
import { readGenesis } from '../../../host/genesis-file.ts'
import { loadConfig, type Config } from '../../../node/config/config.ts'
import { SteleError } from '../../../primitives/error.ts'
import type { Genesis } from '../../../primitives/genesis.ts'
import { configKind, type ConfigKind } from '../../support/config-kind.ts'
import { findingsOf, type Finding } from './finding.ts'

export type Part = ConfigKind

/** A part is absent if it has no file here, or if that file is invalid. */
export interface Site {
  readonly paths: Partial<Record<Part, string>>
  readonly node: Config | undefined
  readonly custodian: CustodianConfig | undefined
  readonly gateway: GatewayConfig | undefined
  readonly genesis: Genesis | undefined
}

const NAMES = { node: 'config.yaml', custodian: 'custodian.yaml', gateway: 'gateway.yaml' }
const PARTS = ['node', 'custodian', 'gateway'] as const

/** The given files, and the files with the usual names beside them or in the given folders. */
function findFiles(given: readonly string[]): Site['paths'] {
  const paths: Site['paths'] = {}
  const folders = given.map((path) => {
    if (statSync(path, { throwIfNoEntry: false })?.isDirectory()) return resolve(path)
    paths[configKind(path)] = resolve(path)
    return dirname(resolve(path))
  })
  for (const folder of folders)
    for (const part of PARTS)
      if (existsSync(join(folder, NAMES[part]))) paths[part] ??= join(folder, NAMES[part])
  if (Object.keys(paths).length > 0) return paths
  const message = 'found no config.yaml, custodian.yaml or gateway.yaml; give one with --config'
  throw new SteleError({ code: 'USAGE_CHOICE', message, details: { folders } })
}

export function loadSite(given: readonly string[]): { site: Site; findings: Finding[] } {
  const paths = findFiles(given)
  const found = findingsOf('config')
  const findings: Finding[] = []
  function load<T>(path: string | undefined, read: (path: string) => T): T | undefined {
    if (path === undefined) return undefined
    try {
      const loaded = read(path)
      findings.push(found.ok(`${path} is valid`))
      return loaded
    } catch (error) {
      findings.push(found.failedWith(error))
      return undefined
    }
  }
  const node = load(paths.node, loadConfig)
  const gateway = load(paths.gateway, loadGatewayConfig)
  if (gateway !== undefined) paths.custodian ??= gateway.file(gateway.custodian)
  const custodian = load(paths.custodian, loadCustodianConfig)
  const genesis = load((node ?? custodian)?.genesis, readGenesis)
  return { site: { paths, node, custodian, gateway, genesis }, findings }
}
