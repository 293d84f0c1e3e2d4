/** An institution's services, in the order in which they start. */
import { loadCustodianConfig } from '../../custodian-api/config/config.ts'
import { loadGatewayConfig } from '../../gateway/config/config.ts'
import { exists } from '../../host/files.ts'
import { loadConfig } from '../../node/config/config.ts'
import { usage } from '../support/usage.ts'
import { sitePaths } from './site.ts'

export const SERVICES = ['node', 'custodian', 'gateway', 'backup'] as const
export type Service = (typeof SERVICES)[number]

export function argumentsOf(dir: string, service: Service): string[] {
  const { config, custodian, gateway } = sitePaths(dir)
  return {
    node: ['start', '--config', config],
    custodian: ['custodian', '--config', custodian],
    gateway: ['gateway', '--config', gateway],
    backup: ['backup', 'run', '--config', config],
  }[service]
}

/** The files as they are now, with the operator's edits. Throws `CONFIG_*`. */
export function loadConfigs(dir: string) {
  const paths = sitePaths(dir)
  if (!exists(paths.config))
    throw usage(
      `${dir} has no network yet; run \`stele network found\` or \`stele network join\` first`,
    )
  const node = loadConfig(paths.config)
  const custodian = loadCustodianConfig(paths.custodian)
  return { node, custodian, gateway: loadGatewayConfig(paths.gateway), backup: node.backup }
}
export type Configs = ReturnType<typeof loadConfigs>

export const servicesOf = (configs: Configs): Service[] =>
  SERVICES.filter((service) => configs[service] !== undefined)
