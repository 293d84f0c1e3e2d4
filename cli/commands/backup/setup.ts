/** Collects an institution's configuration and key files, and fits their paths to one folder. */
import { readFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { loadCustodianConfig } from '../../../custodian-api/config/config.ts'
import { loadGatewayConfig, type GatewayConfig } from '../../../gateway/config/config.ts'
import { exists } from '../../../host/files.ts'
import { readGenesis } from '../../../host/genesis-file.ts'
import { plainYaml } from '../../../host/yaml-writer.ts'
import { parseKeystore } from '../../../keystore/format.ts'
import type { BackupPlan } from '../../../node/backup/backup.ts'
import type { Settings } from '../../../node/backup/format.ts'
import { loadConfig } from '../../../node/config/config.ts'
import { equalBytes } from '../../../primitives/bytes.ts'
import { chainIdOf } from '../../../primitives/genesis.ts'
import { namesIn } from '../../../state/snapshot/folder.ts'
import { say } from '../../support/output.ts'
import { usage } from '../../support/usage.ts'

export interface ConfigPaths {
  readonly config: string
  readonly custodian?: string
  readonly gateway?: string
}

type Plan = Pick<BackupPlan, 'config' | 'chain' | 'setup' | 'files'> & {
  gatewayConfig?: GatewayConfig
}

/** Calls `visit` for each text, with the key that it or its list has. A result replaces the text. */
export function visitTexts(
  settings: object,
  visit: (key: string, text: string) => string | undefined,
  listKey?: string,
): void {
  for (const [key, value] of Object.entries(settings) as [string, unknown][]) {
    if (typeof value === 'string') Reflect.set(settings, key, visit(listKey ?? key, value) ?? value)
    else if (value instanceof Object)
      visitTexts(value, visit, Array.isArray(value) ? key : undefined)
  }
}

export async function collectSetup(paths: ConfigPaths): Promise<Plan> {
  const files = new Map<string, Uint8Array>()
  const add = (name: string, path: string): string => {
    files.set(name, readFileSync(path))
    return name
  }
  const addKey = (name: string, path: string): string => {
    // A wrong path must not put some other secret into the backup.
    parseKeystore(readFileSync(path, 'utf8'))
    return add(name, path)
  }
  const settingsOf = (name: string, path: string, changes: Settings): Settings => {
    add(`original/${name}`, path)
    return { ...plainYaml(path), ...changes }
  }
  const beside = (name: string): string | undefined => {
    const path = join(dirname(paths.config), name)
    return exists(path) ? path : undefined
  }

  const config = loadConfig(paths.config)
  const chain = chainIdOf(readGenesis(config.genesis))
  const genesis = add('genesis.json', config.genesis)
  addKey('original/node.json', config.keystore)
  const governance = beside('governance.json')
  if (governance !== undefined) addKey('original/governance.json', governance)
  const changes = { genesis, dataDir: 'data', keystore: 'node.json' }
  const node = settingsOf('config.yaml', paths.config, changes)

  const custodianPath = paths.custodian ?? beside('custodian.yaml')
  if (custodianPath === undefined)
    throw usage('there is no custodian.yaml beside the configuration; name it with --custodian')
  const own = loadCustodianConfig(custodianPath)
  if (!equalBytes(chainIdOf(readGenesis(own.genesis)), chain))
    throw usage('the node and the custodian belong to different networks')
  const custodian = settingsOf('custodian.yaml', custodianPath, {
    genesis,
    operator: addKey('operator.json', own.operator),
    dataDir: 'custodian',
    keystore: undefined,
  })
  const setup = { member: own.member, formatOne: await countFormatOne(own.dataDir) }

  const gatewayPath = paths.gateway ?? beside('gateway.yaml')
  if (gatewayPath === undefined) {
    say('note: no gateway.yaml was found; if you run a gateway, name it with --gateway')
    return { config, chain, files, setup: { ...setup, configs: { node, custodian } } }
  }
  const gatewayConfig = loadGatewayConfig(gatewayPath)
  const { file } = gatewayConfig
  const moved = { custodian: 'custodian.yaml', dataDir: 'gateway' }
  const gateway = settingsOf('gateway.yaml', gatewayPath, moved)
  visitTexts(gateway, (key, text) => {
    if (key !== 'labelLists' && (key !== 'keys' || /^https?:/.test(text))) return undefined
    return add(`files/${files.size}-${basename(text).replaceAll(/[^\w.-]/g, '_')}`, file(text))
  })
  const configs = { node, custodian, gateway }
  return { config, chain, files, setup: { ...setup, configs }, gatewayConfig }
}

/** The custodian keeps one file for each format 1 version. Counting them needs no passphrase. */
async function countFormatOne(dataDir: string): Promise<number> {
  const folder = join(dataDir, 'keys', 'files')
  let count = 0
  for (const bucket of await namesIn(folder)) count += (await namesIn(join(folder, bucket))).length
  return count
}
