/** `stele key passphrase`: changes the passphrase of one of an institution's keys. */
import { dirname, join, resolve } from 'node:path'
import { Argument, type Command } from 'commander'
import type { GatewayConfig } from '../../../gateway/config/config.ts'
import { exists } from '../../../host/files.ts'
import { readTextFile } from '../../../host/text.ts'
import { changePassphrase, type KeyFile } from '../../../keystore/change-passphrase.ts'
import { keyPassphrase, ownMasterPassphrase } from '../../../keystore/key-passphrase.ts'
import { readNewPassphrase } from '../../../keystore/new-passphrase.ts'
import { readPassphrase } from '../../../keystore/passphrase.ts'
import { SteleError } from '../../../primitives/error.ts'
import { offlinePaths, RECOVERY_KIND } from '../../setup/offline.ts'
import { print, printJson, say, table } from '../../support/output.ts'

const KEYS = ['governance', 'node', 'operator', 'master'] as const
type Key = (typeof KEYS)[number]

interface Options {
  readonly passphraseFile?: string
  readonly newPassphraseFile?: string
  readonly gateway?: string
  readonly json?: boolean
}

/** The files under one passphrase, and how the service finds that passphrase today. */
interface Target {
  /** A gateway whose key file is in its database. */
  readonly shared?: GatewayConfig
  readonly files: readonly KeyFile[]
  readonly current: () => Promise<string>
}

const NEXT: Readonly<Record<Key, string>> = {
  governance: 'To vote, give it with --governance-passphrase-file, or type it when asked.',
  node: 'Before the node next starts, set its passphraseFile, command or credential to it.',
  operator: "Now set the custodian's passphraseFile, command or credential to it.",
  master:
    'Before the custodian next starts, set masterPassphraseFile, its command or credential to it.',
}

const HELP = `
Examples:
  stele key passphrase governance governance.json
  stele key passphrase node config.yaml --new-passphrase-file node.pass
  stele key passphrase operator custodian.yaml --new-passphrase-file operator.pass
  stele key passphrase master custodian.yaml --new-passphrase-file master.pass

The operator's passphrase also protects the gateway's key, and the custodian's master key unless
that has its own. They change with it. Services can keep running. If the command is interrupted,
repeat it. See docs/operators/keys.md.`

export function register(program: Command): void {
  program
    .command('key')
    .description("change the passphrases of the institution's keys")
    .addHelpText('after', HELP)
    .command('passphrase')
    .description('encrypt a key under a new passphrase; the key stays the same')
    .addArgument(new Argument('<key>', 'which key').choices(KEYS))
    .argument('<file>', "governance.json, the node's config.yaml, or else custodian.yaml")
    .option('--passphrase-file <file>', 'the old passphrase (default: as the service finds it)')
    .option('--new-passphrase-file <file>', 'the new passphrase (default: a prompt)')
    .option('--gateway <file>', 'gateway configuration (default: gateway.yaml beside the file)')
    .option('--json', 'print JSON')
    .addHelpText('after', HELP)
    .action(change)
}

async function change(key: Key, path: string, options: Options): Promise<void> {
  const { files, current, shared } = await targetOf(key, path, options)
  const { passphraseFile: file } = options
  const old = await (file === undefined ? current() : readPassphrase({ file }))
  // STELE_PASSPHRASE holds the old one.
  const next = await readNewPassphrase(options.newPassphraseFile, {})
  const withDatabaseKey = async (copy: string) =>
    (
      await changePassphrase([...files, { path: copy, kind: 'stele-custodian' }], { old, next })
    ).map((each) => (each.path === copy ? { ...each, path: "the gateway's database" } : each))
  const changed = shared
    ? await (await import('../../../gateway/database/key.ts')).editKeyFile(shared, withDatabaseKey)
    : await changePassphrase(files, { old, next })
  if (options.json === true) return printJson({ key, files: changed })
  print(table(changed.map(({ path, state }) => [path, state])))
  say(`The ${key} key has the new passphrase. ${NEXT[key]}`)
  say('Other keys keep theirs, so do not overwrite a passphrase file that they share.')
}

async function targetOf(key: Key, path: string, options: Options): Promise<Target> {
  if (key === 'governance') {
    const files = [{ path, kind: 'stele-governance' }]
    const { recovery } = offlinePaths(dirname(path))
    // `stele recovery` may have left a statement of the same name.
    if (exists(recovery) && readTextFile(recovery).includes('"stele-keystore"'))
      files.push({ path: recovery, kind: RECOVERY_KIND })
    return { files, current: () => keyPassphrase(key, {}) }
  }
  if (key === 'node') {
    const config = (await import('../../../node/config/config.ts')).loadConfig(path)
    const files = [{ path: config.keystore, kind: 'stele-node' }]
    return { files, current: () => keyPassphrase(key, config) }
  }
  const config = (await import('../../../custodian-api/config/config.ts')).loadCustodianConfig(path)
  const master = { path: config.keystore, kind: 'stele-custodian' }
  const operator = (): Promise<string> => keyPassphrase('operator', config)
  if (key === 'master') {
    return {
      files: [master],
      current: async () => (await ownMasterPassphrase(config)) ?? operator(),
    }
  }
  const files: KeyFile[] = [{ path: config.operator, kind: 'stele-operator' }]
  const hasOwn = (config.masterPassphraseFile ?? config.masterPassphraseCommand) !== undefined
  // Its own passphrase may be a credential that only the service sees.
  if (!hasOwn && exists(master.path)) files.push({ ...master, mayDiffer: true })
  const gatewayPath = options.gateway ?? join(dirname(path), 'gateway.yaml')
  if (options.gateway !== undefined || exists(gatewayPath)) {
    const gateway = (await import('../../../gateway/config/config.ts')).loadGatewayConfig(
      gatewayPath,
    )
    if (gateway.file(gateway.custodian) !== resolve(path)) {
      const message =
        'the gateway uses another custodian configuration; name the right one with --gateway'
      throw new SteleError({ code: 'USAGE_CHOICE', message, details: { gateway: gatewayPath } })
    }
    if (gateway.database) return { files, current: operator, shared: gateway }
    const keyFile = join(gateway.file(gateway.dataDir), 'key.json')
    if (exists(keyFile)) files.push({ path: keyFile, kind: 'stele-custodian' })
  } else say('note: no gateway.yaml was found; if you run a gateway, repeat this with --gateway')
  return { files, current: operator }
}
