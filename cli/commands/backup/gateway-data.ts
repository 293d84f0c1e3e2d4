/** The gateway's part of a backup, from its folder or its database. */
import { COMPARED, IN_USE } from '../../../gateway/clients/mark.ts'
import type { GatewayConfig } from '../../../gateway/config/config.ts'
import { openRows, RESTORING } from '../../../gateway/database/rows.ts'
import { fileItems } from '../../../node/backup/file-source.ts'
import type { Item } from '../../../node/backup/format.ts'
import { SteleError } from '../../../primitives/error.ts'
import { collectSetup, type ConfigPaths } from './setup.ts'

/**
 * Exports and imports hold whole records, and can be repeated. An old journal of transactions would
 * overwrite newer writes. Old copies of applications' approvals would revive revoked tokens.
 */
const LEFT_OUT = new Set([
  ...['exports', 'export-parts', 'imports', 'import-files', 'transactions'],
  ...['bulk-imports', 'bulk-import-bodies', 'bulk-import-journal'],
  ...['oauth-grants', 'connections', 'nonces', COMPARED],
])

export async function* gatewayFiles(config: GatewayConfig): AsyncGenerator<Item> {
  const rows = await openRows(config)
  try {
    for await (const { path, bytes } of rows.list(LEFT_OUT))
      yield* fileItems(`gateway/${path}`, bytes)
  } finally {
    await rows.close()
  }
}

export async function collectPlan(paths: ConfigPaths) {
  const plan = await collectSetup(paths)
  const { gatewayConfig } = plan
  return { ...plan, gatewayItems: gatewayConfig && (() => gatewayFiles(gatewayConfig)) }
}

/** Otherwise backups of an empty gateway would become the newest, and outlast the good ones. */
export async function requireGatewayData(config: GatewayConfig): Promise<void> {
  const rows = await openRows(config)
  const found = Promise.all(['key.json', `${IN_USE}/check`, RESTORING].map((at) => rows.get(at)))
  const [key, inUse, restoring] = await found.finally(() => rows.close())
  if (key && inUse && !restoring) return
  const message = 'the gateway has lost its data, or has not started yet'
  throw new SteleError({ code: 'BACKUP_GATEWAY_EMPTY', message })
}
