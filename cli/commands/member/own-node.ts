/** Lets a command that only asks a node take the folder of `stele setup` instead of a URL. */
import { Option, type Command } from 'commander'
import { sitePaths } from '../../setup/site.ts'

/** `--dir` stands for `--rpc` and `--tls-from`. Add it before `withRpcOption`, which reads them. */
export function ownNodeOption(command: Command): Command {
  const dir = new Option('--dir <folder>', 'ask the node of this folder from `stele setup`')
  return command.addOption(dir.conflicts('tlsFrom')).hook('preAction', async () => {
    const given = command.opts<{ dir?: string; rpc?: string }>()
    if (given.dir === undefined) return
    const { loadCustodianConfig } = await import('../../../custodian-api/config/config.ts')
    const { custodian } = sitePaths(given.dir)
    command.setOptionValueWithSource('tlsFrom', custodian, 'cli')
    command.setOptionValueWithSource('rpc', given.rpc ?? loadCustodianConfig(custodian).rpc, 'cli')
  })
}
